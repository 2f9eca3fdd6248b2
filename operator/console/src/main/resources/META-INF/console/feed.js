import { LOGIN_REQUIRED, Refused } from './api.js';

/** Parses a text/event-stream response into events. */
export class Events {
  static LIMIT = 16 << 20;
  #rest = '';

  /** Returns the events that this chunk of text completes. */
  read(text) {
    const blocks = (this.#rest + text).split('\n\n');
    this.#rest = blocks.pop();
    if (this.#rest.length > Events.LIMIT) {
      throw new Refused(0, 'The server sent an event that is too long.');
    }
    return blocks.map(event).filter(({ data }) => data !== '');
  }
}

function event(block) {
  const fields = { event: 'message', data: [] };
  for (const line of block.split('\n')) {
    const [, name, value] = /^([^:]*)(?:: ?)?(.*)$/.exec(line);
    if (name === 'data') {
      fields.data.push(value);
    } else if (name === 'event') {
      fields.event = value;
    }
  }
  return { event: fields.event, data: fields.data.join('\n') };
}

const SILENCE = 15_000; // The server sends a heartbeat every 5 s.
const STEADY = 10_000;
const WAITS = [1, 2, 4, 8, 15, 30].map((seconds) => seconds * 1000);
const FINAL = [400, 401, 403, 404, 410, LOGIN_REQUIRED];

/** Returns the backoff after this many lost connections: about 30 s at most, with jitter. */
export function pause(losses, random = Math.random()) {
  return WAITS[Math.min(losses, WAITS.length - 1)] * (0.8 + 0.4 * random);
}

/** An event stream that reconnects until it is closed or the server rejects the request. */
export class Feed {
  /** `opening`, `live`, `lost` (and `retryAt`, `error`) or `refused` (and `error`). */
  state = 'opening';
  error = null;
  retryAt = 0;

  #open;
  #on;
  #losses = 0;
  #closed = false;
  #resting = false;
  #abort = null;
  #go = null;

  /**
   * @param open takes an AbortSignal and returns the response
   * @param on `event(name, data)`, `opened()` after each connect, and `changed(feed)` when the state changes
   */
  constructor(open, on) {
    this.#open = open;
    this.#on = on;
    this.#run();
  }

  /** Reconnects immediately. */
  retry() {
    this.#go?.();
  }

  /** Disconnects the stream while the tab is hidden. */
  rest() {
    this.#resting = true;
    this.#abort?.abort();
  }

  wake() {
    this.#resting = false;
    this.#go?.();
  }

  /** Whether the page is up to date, or null if that is not known yet. */
  get live() {
    return { live: true, lost: false }[this.state] ?? null;
  }

  get closed() {
    return this.#closed;
  }

  close() {
    this.#closed = true;
    this.#abort?.abort();
    this.#go?.();
  }

  async #run() {
    while (!this.#closed) {
      if (this.#resting) {
        await this.#wait();
        continue;
      }
      const begun = Date.now();
      const error = await this.#read();
      if (this.#closed || this.#resting) {
        continue;
      }
      if (FINAL.includes(error.status)) {
        this.#become('refused', error);
        return;
      }
      this.#losses = Date.now() - begun > STEADY ? 0 : this.#losses;
      const time = pause(this.#losses++);
      this.retryAt = Date.now() + time;
      this.#become('lost', error);
      await this.#wait(time);
    }
  }

  #wait(time = undefined) {
    return new Promise((resolve) => {
      const timer = time === undefined ? undefined : setTimeout(resolve, time);
      this.#go = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }

  /** Reads the stream until it ends, and returns the reason. */
  async #read() {
    const abort = (this.#abort = new AbortController());
    let end = 'The connection was closed.';
    let timer;
    const heard = () => {
      clearTimeout(timer);
      timer = setTimeout(() => {
        end = 'The server has sent nothing for 15 seconds.';
        abort.abort();
      }, SILENCE);
    };
    heard();
    try {
      const response = await this.#open(abort.signal);
      const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
      const events = new Events();
      this.#become('live', null);
      this.#on.opened?.();
      for (let piece = await reader.read(); !piece.done && !this.#closed; piece = await reader.read()) {
        heard();
        for (const { event: name, data } of events.read(piece.value)) {
          if (name === 'end') {
            end = JSON.parse(data).message;
          } else {
            this.#on.event(name, JSON.parse(data));
          }
        }
      }
      return new Refused(0, end);
    } catch (error) {
      return error instanceof Refused ? error : new Refused(0, end);
    } finally {
      clearTimeout(timer);
      abort.abort();
    }
  }

  #become(state, error) {
    this.state = state;
    this.error = error;
    this.#on.changed(this);
  }
}
