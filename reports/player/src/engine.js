// Squall itself, in the page's server or as WebAssembly in workers: scenarios in, runs and verdicts out.

import { bytesOf } from './unpack.js';

/** The most workers that run seeds at the same time. */
const WORKERS_MAX = 8;
/** The most requests to a server at the same time. A browser opens six connections, and a stop needs one. */
const REQUESTS_MAX = 4;
/** The page unpacks this many bytes of the engine at a time, and handles its events in between. */
const SLICE_BYTES = 32_768;

export const SERVER_ENDED = 'The server of this page has ended. To go on with this run, open it in a terminal:';

/** Sends a request to an instance of the engine and returns its reply, as text. */
export function ask({ memory, request_buffer: room, handle, reply_buffer: place, reply_length: length }, request) {
  const bytes = new TextEncoder().encode(JSON.stringify(request));
  const read = () => new TextDecoder().decode(new Uint8Array(memory.buffer, place(), length()));
  const start = room(bytes.length);
  new Uint8Array(memory.buffer, start, bytes.length).set(bytes);
  try {
    handle();
  } catch (trap) {
    // The engine leaves the message of a panic where its reply would be.
    throw new Error(read() || String(trap));
  }
  return read();
}

/** The worker's script. It names nothing of this module, because the worker does not have it. */
function serve(send) {
  let module = null;
  let instance = null;
  onmessage = ({ data }) => {
    if (data instanceof WebAssembly.Module) {
      module = data;
      return;
    }
    try {
      instance ??= new WebAssembly.Instance(module, {});
      postMessage({ reply: send(instance.exports, data) });
    } catch (trouble) {
      // Nothing half-done outlives a panic.
      instance = null;
      postMessage({ panic: trouble.message });
    }
  };
}

/** A scenario that cannot run, with the engine's explanation. `span` is the place in the scenario's text, if any. */
export class Refusal extends Error {
  /**
   * @param {string} message
   * @param {Partial<import('../generated/teaching.ts').Refusal>} reply
   */
  constructor(message, { span = null, is_too_large: isTooLarge = false } = {}) {
    super(message);
    this.span = span;
    this.isTooLarge = isTooLarge;
  }
}
/** Work that was stopped. */
export class Stopped extends Error {}

/** Returns the engine's reply, or throws the failure that it reports. */
function checked(reply) {
  if (reply.panic) throw new Error(`Squall failed: ${reply.panic}`);
  if (reply.error) throw new Refusal(reply.error, reply);
  return reply;
}

/** A worker with an instance of the module. It answers requests one after another. */
class EngineWorker {
  constructor(module) {
    const script = new Blob([`(${serve})(${ask})`], { type: 'text/javascript' });
    this.worker = new Worker(URL.createObjectURL(script));
    this.waiting = [];
    this.ended = null;
    this.worker.onmessage = ({ data }) => this.waiting.shift().resolve(data);
    this.worker.onerror = (event) => this.end(new Error(event.message || 'the browser refuses to start the engine'));
    this.worker.postMessage(module);
  }

  send(message) {
    if (this.ended) throw this.ended;
    return new Promise((resolve, reject) => {
      this.waiting.push({ resolve, reject });
      this.worker.postMessage(message);
    });
  }

  async ask(request) {
    const { reply, panic } = await this.send(request);
    return checked(panic ? { panic } : JSON.parse(reply));
  }

  end(why) {
    this.ended = why;
    this.worker.terminate();
    this.waiting.splice(0).forEach(({ reject }) => reject(why));
  }
}

/**
 * What all engines do. A subclass has `staff(count)`, which returns up to `count` objects that `ask` in parallel, and
 * `stop()`, which ends all work.
 */
class Engine {
  async ask(request) {
    const [first] = await this.staff(1);
    return first.ask(request);
  }

  /** Like `ask`, for a request that must not delay the viewer's next change. */
  async askAside(request) {
    return (await this.staff(2)).at(-1).ask(request);
  }

  /** Judges the runs of a scenario with seeds from 1 on, in parallel. `seen` gets each verdict. */
  async judge(world, count, seen) {
    let next = 1;
    const work = async (worker) => {
      while (next <= count) {
        const seed = String(next);
        next += 1;
        try {
          seen(await worker.ask({ judge: { ...world, seed } }));
        } catch (trouble) {
          if (trouble instanceof Refusal || trouble instanceof Stopped) throw trouble;
          seen({ seed, verdict: 'fail', not_passed: [{ name: 'panic', verdict: 'fail', detail: trouble.message }] });
        }
      }
    };
    await Promise.all((await this.staff(count)).map(work));
  }
}

/** The window that embeds this page, or its own if there is none of the same origin. */
const lessonWindow = () => (frameElement ? parent : window);

/** Unpacks and compiles the engine. It is packed with xz, which halves the size that gzip reaches. */
async function compile(load) {
  // The scripts that build and test the engine import this module where no package is installed.
  const { XzReadableStream } = await import('xz-decompress');
  const packed = new Blob([bytesOf(await load())]);
  let at = 0;
  const pull = async (controller) => {
    controller.enqueue(new Uint8Array(await packed.slice(at, at + SLICE_BYTES).arrayBuffer()));
    at += SLICE_BYTES;
    if (at >= packed.size) controller.close();
  };
  return WebAssembly.compile(await new Response(new XzReadableStream(new ReadableStream({ pull }))).arrayBuffer());
}

class WasmEngine extends Engine {
  /** `load` returns the packed module. If `isShared`, the players of a lesson unpack it only once. */
  constructor(load, isShared) {
    super();
    [this.load, this.isShared] = [load, isShared];
    this.workers = [];
    /** Rejects the requests that wait for the module. */
    this.waiting = new Set();
  }

  /** Workers, as many as wanted and sensible. The engine is loaded and unpacked when it is first needed. */
  async staff(wanted) {
    this.module ??= await new Promise((resolve, reject) => {
      this.waiting.add(reject);
      this.findModule().then(resolve, reject).finally(() => this.waiting.delete(reject));
    });
    const count = Math.min(wanted, navigator.hardwareConcurrency || 2, WORKERS_MAX);
    while (this.workers.length < count) this.workers.push(new EngineWorker(this.module));
    return this.workers.slice(0, count);
  }

  get owner() {
    return this.isShared ? lessonWindow() : window;
  }

  /** After a failed download, the next request tries again. */
  findModule() {
    const { owner } = this;
    owner.squallModule ??= compile(this.load).catch((trouble) => {
      delete owner.squallModule;
      throw trouble;
    });
    return owner.squallModule;
  }

  /** The next request starts new workers, and a new download if this one has not ended. */
  stop() {
    if (this.waiting.size > 0) delete this.owner.squallModule;
    this.waiting.forEach((reject) => reject(new Stopped('stopped')));
    this.waiting.clear();
    this.workers.splice(0).forEach((worker) => worker.end(new Stopped('stopped')));
  }
}

/** Requests to the server that are stopped together. src/commands/play/server.rs has the other side. */
class Batch {
  constructor(url) {
    this.url = url + crypto.getRandomValues(new BigUint64Array(1))[0];
    this.isStopped = false;
  }

  async ask(request) {
    const response = await fetch(this.url, { method: 'POST', body: JSON.stringify(request) }).catch(() => null);
    const reply = await (response?.ok ? response.json().catch(() => null) : response?.text());
    if (this.isStopped) throw new Stopped('stopped');
    if (!reply) throw new Error(SERVER_ENDED);
    if (!response.ok) throw new Refusal(reply);
    return checked(reply);
  }

  stop() {
    this.isStopped = true;
    // A server that has ended runs nothing.
    fetch(this.url, { method: 'DELETE', keepalive: true }).catch(() => {});
  }
}

class ServerEngine extends Engine {
  constructor(url) {
    super();
    this.url = url;
    this.batch = null;
    addEventListener('pagehide', () => this.stop());
  }

  staff(wanted) {
    this.batch ??= new Batch(this.url);
    return Array(Math.min(wanted, navigator.hardwareConcurrency || 2, REQUESTS_MAX)).fill(this.batch);
  }

  stop() {
    this.batch?.stop();
    this.batch = null;
  }
}

let hasTriedDownload = false;

/** Loads the script of a site, which defines the packed engine. Unlike `fetch`, this also works from a disk. */
function loadShared(url) {
  return new Promise((resolve, reject) => {
    const script = document.createElement('script');
    // With the same URL, another attempt would wait for a download that hangs, or get a damaged one from the cache.
    script.src = hasTriedDownload ? `${url}&${Date.now()}` : url;
    hasTriedDownload = true;
    script.onerror = () => reject(new Error('The download of the simulator has failed. Check your connection.'));
    // A script that was cut off defines nothing.
    script.onload = () => (globalThis.squallEngine ? resolve(globalThis.squallEngine) : script.onerror());
    document.head.append(script);
  });
}

let pageEngine = null;

/** Returns the engine of this page, or null if it has none. */
export function findEngine() {
  const element = document.getElementById('engine');
  if (!element) return null;
  const { server, script } = element.dataset;
  const load = () => (script ? loadShared(script) : element.textContent);
  pageEngine ??= server ? new ServerEngine(server) : new WasmEngine(load, 'page' in document.documentElement.dataset);
  return pageEngine;
}
