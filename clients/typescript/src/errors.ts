/** The base of all errors of this package. */
export class CoordsvcError extends Error {
  override name = this.constructor.name;
}

/** No replica answered, or only with 5xx, 429 or a proxy's page. Heartbeats retry instead of throwing it. */
export class Unreachable extends CoordsvcError {}

/** The service refused a request, such as for a wrong token or name. `type` is the kind, such as "unauthenticated". */
export class Refused extends CoordsvcError {
  constructor(
    readonly status: number,
    readonly type: string,
    readonly detail: string,
  ) {
    super(`${status} ${type}: ${detail}`);
  }
}

/** The subscription or the leadership has ended for this process. A handler may simply let it propagate. */
export class Lost extends CoordsvcError {}

/** The delivery is not signed with the secret, or is too old. Answer it with 400. */
export class VerificationError extends CoordsvcError {}
