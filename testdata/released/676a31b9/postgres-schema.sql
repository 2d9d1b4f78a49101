-- Run this in a database without a publication FOR ALL TABLES, and without other change feeds.
-- These tables hold secrets, and a subscriber that lacks them stops replicating.
CREATE SCHEMA IF NOT EXISTS "recorded_schema";
CREATE TABLE IF NOT EXISTS "recorded_schema"."coordsvc_leases" (
    cluster text COLLATE "C" PRIMARY KEY,
    term text NOT NULL DEFAULT '',
    server timestamptz,
    renewal text NOT NULL DEFAULT '',
    lease_ms bigint NOT NULL DEFAULT 0,
    holder text NOT NULL DEFAULT '{}',
    witnessed bigint NOT NULL DEFAULT 0
) WITH (fillfactor = 20);
CREATE TABLE IF NOT EXISTS "recorded_schema"."coordsvc_heads" (
    cluster text COLLATE "C" PRIMARY KEY,
    term text NOT NULL DEFAULT '',
    server timestamptz,
    number bigint NOT NULL DEFAULT 0,
    hash text NOT NULL DEFAULT '',
    entry bigint NOT NULL DEFAULT 0,
    entry_at timestamptz,
    began bigint NOT NULL DEFAULT 0,
    resumed bigint NOT NULL DEFAULT 0,
    resumed_at timestamptz
) WITH (fillfactor = 20);
CREATE TABLE IF NOT EXISTS "recorded_schema"."coordsvc_records" (
    cluster text COLLATE "C",
    key text COLLATE "C",
    value bytea NOT NULL,
    PRIMARY KEY (cluster, key)
);
GRANT USAGE ON SCHEMA "recorded_schema" TO "admin";
GRANT SELECT, INSERT, UPDATE ON "recorded_schema"."coordsvc_leases", "recorded_schema"."coordsvc_heads" TO "admin";
GRANT SELECT, INSERT, UPDATE, DELETE ON "recorded_schema"."coordsvc_records" TO "admin";
