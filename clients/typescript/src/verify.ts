import { createHmac, timingSafeEqual } from "node:crypto";
import { VerificationError } from "./errors.js";

/** An event. The service's manual lists the keys of `data` for each type. */
export interface Delivery {
  type: string;
  timestamp: string;
  data: Record<string, unknown>;
}

/**
 * Returns a webhook's delivery, or throws VerificationError.
 *
 * @param body the raw bytes of the request, before any parsing
 * @param secret "whsec_...", as the service returned it when the webhook was created
 * @param tolerance how many seconds the delivery's timestamp may differ from this machine's clock
 */
export function verify(
  body: string | Uint8Array,
  headers: Headers | Record<string, string | string[] | undefined>,
  secret: string,
  tolerance = 300,
): Delivery {
  if (typeof body !== "string" && !(body instanceof Uint8Array)) {
    throw new TypeError("body was parsed; give the raw bytes of the request");
  }
  const encoded = /^(?:whsec_)?([A-Za-z0-9+/]{4,}={0,2})$/.exec(secret.trim())?.[1];
  if (!encoded) throw new TypeError("the secret is not whsec_ and base64");
  const given = headers instanceof Headers ? [...headers] : Object.entries(headers);
  const header = (name: string): string => {
    const value = given.find(([key]) => key.toLowerCase() === name)?.[1];
    if (!value) throw new VerificationError(`the header ${name} is missing`);
    return [value].flat().join(" ");
  };
  const [id, stamp, signatures] = [header("webhook-id"), header("webhook-timestamp"), header("webhook-signature")];
  if (!(Math.abs(Date.now() / 1000 - Number(stamp)) <= tolerance)) {
    throw new VerificationError(`the timestamp is more than ${tolerance} s from this machine's clock`);
  }
  const digest = createHmac("sha256", Buffer.from(encoded, "base64")).update(`${id}.${stamp}.`).update(body);
  const expected = Buffer.from(`v1,${digest.digest("base64")}`);
  const matches = (signature: Buffer): boolean =>
    signature.length === expected.length && timingSafeEqual(signature, expected);
  if (!signatures.split(" ").some((signature) => matches(Buffer.from(signature)))) {
    throw new VerificationError("no signature matches; check the secret, and that the body was not parsed");
  }
  return JSON.parse(Buffer.from(body).toString());
}
