import { isMainThread, workerData } from "node:worker_threads";
import { awaitLatch, newLatch, openLatch, startThread } from "./exit.js";
import { addressOf, type Options, Service, TIMEOUT } from "./service.js";

/** Sends a worker's last notification once, from a thread, because the event loop of an exiting process has stopped. */
export function notifyAtExit(options: Options, body: object): void {
  const sent = newLatch();
  if (startThread("last-notice.js", { coordsvcNotice: { options: addressOf(options), body, sent } }))
    awaitLatch(sent, 2 * TIMEOUT);
}

if (!isMainThread && workerData?.coordsvcNotice) {
  const { options, body, sent } = workerData.coordsvcNotice;
  const service = new Service(options);
  const done = (): void => openLatch(sent);
  service.call("/v1/shutdowns", body, { timeout: service.farewellTimeout }).then(done, done);
}
