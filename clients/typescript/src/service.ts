import http from "node:http";
import https from "node:https";
import { readFileSync } from "node:fs";
import type { Socket } from "node:net";
import { hostname } from "node:os";
import { text } from "node:stream/consumers";
import { Refused, Unreachable } from "./errors.js";
import { type Trust, trusting } from "./trust.js";

/** What all parts of the package take. Times are in seconds. */
export interface Options {
  /** The processes that share the work. Default: "default". */
  group?: string;
  /** One or several replicas. Default: COORDSVC_SERVER, else http://127.0.0.1:8080. */
  url?: string | readonly string[];
  /** Unique in the group. Default: the host's name and the process id, with a suffix if that is taken. */
  instanceId?: string;
  /** The bearer token. Default: COORDSVC_TOKEN. */
  token?: string;
  /** A file with the token. It is read for each request, so it may be replaced. */
  tokenFile?: string;
  /** PEM certificates for https. Default: COORDSVC_TLS_CA_FILE, else Node's own. */
  caFile?: string;
  /** Gets failed handlers, and the beginning and end of an outage. Default: the console. */
  logger?: { warn(message: string, error?: unknown): void };
}

/** The options with which another thread reaches the same service. They can be cloned. */
export const addressOf = ({ group, url, token, tokenFile, caFile }: Options): Options => ({
  group,
  url,
  token,
  tokenFile,
  caFile,
});

interface Call {
  /** For a request with a body. Default: POST. */
  method?: string;
  /** Only the first replica is asked to wait: for `hold` seconds, by the query `held`. */
  hold?: number;
  held?: string;
  timeout?: number;
  /** From this reading of `clock` on, no further replica is asked. */
  until?: number;
  signal?: AbortSignal;
}

type Timed = Call & { hold: number; timeout: number };

export const clock = (): number => performance.now() / 1000;

/**
 * Shortens a wait to at most a third of the time that is left until a deadline, unless that has passed. So an outage
 * that ends shortly before the deadline is still followed by an attempt.
 */
export const beforeDeadline = (wait: number, left: number): number =>
  left <= 0 ? wait : Math.min(wait, Math.max((left * (3 + Math.random())) / 12, 0.1));

export const TIMEOUT = 2;

const PROBLEM_PREFIX = "urn:coordsvc:problem:";

type Answer = Record<string, unknown> | undefined;

/** The request may pass in a second. */
export class RateLimited extends Unreachable {
  override name = "Unreachable";
}

/** Every call of a worker may be repeated, so each tries all replicas, the last one that answered first. */
export class Service {
  readonly group: string;
  readonly instanceId: string;
  readonly logger: NonNullable<Options["logger"]>;
  #replicas: string[];
  readonly #token: () => string | undefined;
  readonly trust: Trust | undefined;

  constructor(options: Options) {
    const url = options.url || process.env.COORDSVC_SERVER || "http://127.0.0.1:8080";
    const urls = typeof url === "string" ? url.split(",") : url;
    this.#replicas = urls.map((each) => each.trim().replace(/\/+$/, "")).filter(Boolean);
    for (const each of this.#replicas.length ? this.#replicas : [""]) {
      if (!/^https?:\/\//.test(each) || !URL.canParse(each)) {
        throw new TypeError(`"${each}" is not a URL such as http://127.0.0.1:8080`);
      }
    }
    const { tokenFile } = options;
    const token = options.token ?? process.env.COORDSVC_TOKEN;
    if (options.token && tokenFile) throw new TypeError("token and tokenFile are both set; give one of them");
    this.#token = () => (tokenFile ? readFileSync(tokenFile, "utf8") : token);
    this.headers(); // a wrong token or file is reported at once
    const caFile = options.caFile || process.env.COORDSVC_TLS_CA_FILE;
    this.trust = caFile ? trusting(caFile) : undefined;
    this.group = options.group ?? "default";
    this.instanceId = options.instanceId || `${hostname()}-${process.pid}`;
    this.logger = options.logger ?? console;
  }

  /** Sends a body, or GETs. */
  async call<T>(
    path: string,
    body?: object,
    { method, hold = 0, held = "", timeout = TIMEOUT, until = Infinity, signal }: Call = {},
  ): Promise<T> {
    const failures = [];
    for (const replica of this.#replicas) {
      try {
        return await this.#ask<T>(replica, path + held, body, { method, hold, timeout, signal });
      } catch (error) {
        if (!(error instanceof Unreachable) || error instanceof RateLimited) throw error; // the leader counts for all
        failures.push(error.message);
      }
      if (clock() > until) break;
      [hold, held] = [0, ""];
    }
    throw new Unreachable(failures.join("; "));
  }

  /**
   * GETs a long poll from two replicas, and resolves to the first answer. So one that begins to hang delays nothing.
   * The other request stays open until it is answered or `signal` is aborted, so that its connection can be reused.
   */
  waitAtTwo<T>(path: string, hold: number, signal: AbortSignal): Promise<T> {
    const asked = this.#replicas.slice(0, 2);
    const failures: string[] = [];
    return new Promise((resolve, reject) => {
      for (const replica of asked) {
        this.#ask<T>(replica, path, undefined, { hold, timeout: TIMEOUT, signal }).then(resolve, (error: Error) => {
          failures.push(error.message);
          if (!(error instanceof Unreachable)) reject(error);
          else if (failures.length === asked.length) {
            this.passOver(); // or a third replica would never be asked
            reject(new Unreachable(failures.join("; ")));
          }
        });
      }
    });
  }

  async #ask<T>(replica: string, path: string, body: object | undefined, call: Timed): Promise<T> {
    const [status, answer] = await this.#request(replica + path, body, call).catch((error: NodeJS.ErrnoException) => {
      call.signal?.throwIfAborted();
      if (error instanceof RateLimited) throw error;
      throw new Unreachable(`${replica}: ${error.message || error.code}`);
    });
    if (!isResult(status, answer)) throw new Unreachable(`${replica}: ${outage(status, answer)}`);
    this.#replicas = [replica, ...this.#replicas.filter((other) => other !== replica)];
    return answer as T;
  }

  /** Whether any replica runs, with or without a leader. */
  async isAlive(): Promise<boolean> {
    const asked = this.#replicas.map((replica) =>
      this.#request(`${replica}/livez`, undefined, { hold: 0, timeout: 1 }),
    );
    return (await Promise.allSettled(asked)).some((answer) => answer.status === "fulfilled" && answer.value[0] === 200);
  }

  /** The replica that has answered last. */
  get answering(): string | undefined {
    return this.#replicas[0];
  }

  /** How long one replica has for a last message. If one hangs, time must be left for the next. */
  get farewellTimeout(): number {
    return this.#replicas.length > 1 ? 0.5 : TIMEOUT;
  }

  /** Makes the next call begin at the next replica, because the current one has not answered in time. */
  passOver(): void {
    this.#replicas = [...this.#replicas.slice(1), ...this.#replicas.slice(0, 1)];
  }

  headers(): Record<string, string> {
    const headers: Record<string, string> = {
      "Content-Type": "application/json",
      "User-Agent": "coordsvc-node",
      "Coordsvc-Keep-Alive": "true",
      Prefer: "return=minimal",
    };
    const token = this.#token()?.trim();
    if (token) {
      headers.Authorization = `Bearer ${token}`;
      http.validateHeaderValue("Authorization", headers.Authorization);
    }
    return headers;
  }

  async #request(url: string, body: object | undefined, call: Timed): Promise<[number, Answer]> {
    const method = body ? (call.method ?? "POST") : "GET";
    const options = { method, headers: this.headers(), signal: call.signal, ...this.trust?.() };
    const request = (url.startsWith("https:") ? https : http).request(url, options);
    const timer = setTimeout(
      () => {
        closeIdleBeside(request.socket);
        request.destroy(new Error("timed out"));
      },
      (call.timeout + call.hold) * 1000,
    );
    try {
      const response = await new Promise<http.IncomingMessage>((resolve, reject) => {
        request
          .on("response", resolve)
          .on("error", reject)
          .end(body && JSON.stringify(body));
      });
      const { socket, statusCode: status = 0 } = response;
      const answer = parse(await text(response));
      if (status === 429 && response.headers["retry-after"] === "1") {
        throw new RateLimited(`${new URL(url).origin}: ${outage(status, answer)}`); // other limits ask for longer waits
      }
      if (!isResult(status, answer) && !isRefusal(status, answer)) {
        closeIdleBeside(socket); // the name may lead to another address by now
        socket.destroy();
      }
      return [status, answer];
    } catch (error) {
      // The server had closed the idle connection. A broken hold must not be hidden.
      if (request.reusedSocket && !call.hold && (error as NodeJS.ErrnoException).code === "ECONNRESET") {
        return this.#request(url, body, call);
      }
      throw error;
    } finally {
      clearTimeout(timer);
    }
  }
}

/** A proxy's page may have any status. Every answer that this package needs has one of these keys. */
const RESULT_KEYS = ["outcome", "epoch", "added", "items", "owners", "saved"];

const isResult = (status: number, answer: Answer): boolean =>
  status < 300 && answer !== undefined && RESULT_KEYS.some((key) => key in answer);

const isProblem = (answer: Answer): boolean => String(answer?.type).startsWith(PROBLEM_PREFIX);

const isRefusal = (status: number, answer: Answer): boolean =>
  isProblem(answer) && status < 500 && status !== 408 && status !== 429;

/** Describes an answer after which another replica is asked. Throws Refused for the service's own refusal. */
function outage(status: number, answer: Answer): string {
  if (!isProblem(answer)) return `the answer ${status} is not from coordsvc; check the URL and the proxy`;
  const detail = String(answer?.detail ?? answer?.title);
  if (isRefusal(status, answer)) throw new Refused(status, String(answer?.type).slice(PROBLEM_PREFIX.length), detail);
  return `${status} ${detail}`;
}

/** The idle connections to the server of a silent one may be as silent, and each would cost a timeout. */
function closeIdleBeside(silent: Socket | null): void {
  const pools = [http.globalAgent, https.globalAgent].flatMap((agent) => Object.values(agent.freeSockets));
  for (const idle of pools.flat()) {
    if (idle && idle.remoteAddress === silent?.remoteAddress && idle.remotePort === silent?.remotePort) idle.destroy();
  }
}

function parse(answer: string): Answer {
  try {
    return answer.startsWith("{") ? JSON.parse(answer) : undefined;
  } catch {
    return undefined;
  }
}
