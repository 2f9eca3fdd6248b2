/** A minimal key-value store with history, for the mock. */
export class Store {
  #writes = [];
  #watchers = new Set();

  put(key, value) {
    this.#write('put', key, Buffer.from(value));
  }

  delete(key) {
    this.#write('delete', key, null);
  }

  #write(type, key, value) {
    const bytes = Buffer.from(key);
    const former = this.#at(bytes);
    const revision = this.revision + 1;
    const version = type === 'put' ? (former?.version ?? 0) + 1 : 0;
    const write = { type, key: bytes, value, revision, version, created: version > 1 ? former.created : revision };
    this.#writes.push(write);
    this.#watchers.forEach((watcher) => watcher(write));
  }

  get revision() {
    return this.#writes.length + 1;
  }

  #at(key, revision = Infinity) {
    const last = this.#writes.findLast((write) => write.revision <= revision && write.key.equals(key));
    return last?.type === 'put' ? last : undefined;
  }

  keys(prefix, after, limit) {
    const found = [...new Set(this.#writes.map((write) => write.key.toString('latin1')))]
      .sort()
      .map((key) => Buffer.from(key, 'latin1'))
      .filter((key) => key.subarray(0, prefix.length).equals(prefix) && (!after.length || Buffer.compare(key, after) > 0))
      .flatMap((key) => this.#at(key) ?? []);
    return { revision: String(this.revision), more: found.length > limit, items: found.slice(0, limit).map(described) };
  }

  key(key, revision) {
    const found = this.#at(key, revision);
    return found && { ...described(found), value: shown(found.value), truncated: false };
  }

  history(key, limit) {
    const writes = this.#writes.filter((write) => write.key.equals(key)).reverse();
    // Revision N was written N seconds after noon, and the time of the first write is unknown.
    const times = Object.fromEntries(writes.filter(({ revision }) => revision > 2).map(({ revision }) => [revision, new Date(Date.UTC(2026, 11, 24, 12, 0, revision)).toISOString()]));
    return { items: writes.slice(0, limit).map(change), more: writes.length > limit, compacted: false, times };
  }

  /** Reports each change under a prefix after a revision. Returns a function that cancels the watch. */
  watch(prefix, after, tell) {
    const watcher = (write) => write.key.subarray(0, prefix.length).equals(prefix) && tell({ ...change(write), key: shown(write.key) });
    this.#writes.filter((write) => write.revision > after).forEach(watcher);
    this.#watchers.add(watcher);
    return () => this.#watchers.delete(watcher);
  }
}

function described(write) {
  return {
    key: shown(write.key),
    size: write.value.length,
    version: write.version,
    createRevision: String(write.created),
    modRevision: String(write.revision),
    lease: null,
  };
}

function change({ revision, type, value }) {
  return { revision: String(revision), type, key: null, value: value && shown(value), truncated: false, size: value && value.length };
}

function shown(bytes) {
  const text = bytes.toString();
  return Buffer.from(text).equals(bytes) && !/(?![\t\n])[\p{Cc}\u202a-\u202e\u2066-\u2069]/u.test(text)
    ? { text, base64: null }
    : { text: null, base64: bytes.toString('base64') };
}
