-- The projection reads events in the order of their ids. So append them one transaction at a time.
CREATE TABLE events (
    id      BIGSERIAL PRIMARY KEY,
    account BIGINT NOT NULL CHECK (account >= 0),
    amount  BIGINT NOT NULL,
    at      TIMESTAMPTZ NOT NULL DEFAULT now()
);

-- position is the id of the account's newest event.
CREATE TABLE balances (
    account  BIGINT PRIMARY KEY,
    total    BIGINT NOT NULL,
    position BIGINT NOT NULL
);

CREATE TABLE fences (
    work_group   TEXT   NOT NULL,
    subscription TEXT   NOT NULL,
    token        BIGINT NOT NULL,
    PRIMARY KEY (work_group, subscription)
);
