/** Limits how many steps run at a time. They take turns in the order in which they asked. */
export class Slots {
  /** Counts the signs of progress of the steps that run. */
  moves = 0;
  #free: number;
  readonly #waiting = new Set<() => void>();

  /** @param atOnce 0 or undefined for no limit */
  constructor(atOnce = 0) {
    if (!Number.isInteger(atOnce) || atOnce < 0) throw new RangeError(`atOnce is ${atOnce}; give a whole number`);
    this.#free = atOnce || Infinity;
  }

  /** Resolves to false if `stop` is aborted first. */
  take(stop: AbortSignal): Promise<boolean> {
    if (stop.aborted) return Promise.resolve(false);
    if (this.#free > 0) {
      this.#free--;
      return Promise.resolve(true);
    }
    return new Promise((resolve) => {
      const wake = (): void => {
        this.#waiting.delete(wake);
        stop.removeEventListener("abort", wake);
        resolve(!stop.aborted);
      };
      this.#waiting.add(wake);
      stop.addEventListener("abort", wake);
    });
  }

  release(): void {
    const [next] = this.#waiting;
    if (next) next();
    else this.#free++;
  }
}
