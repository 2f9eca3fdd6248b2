/**
 * Converts between routes and the fragment of the URL:
 * `#/`, `#/NAMESPACE/CLUSTER`, `#/NAMESPACE/CLUSTER/keys?prefix=&after=&key=&revision=`.
 * A prefix is kept as it was typed. Keys are in base64url, as the server expects them.
 */
const QUERY = ['prefix', 'after', 'key', 'revision'];

export function parse(hash) {
  const [path, query = ''] = hash.replace(/^#?\/?/, '').split('?', 2);
  if (path === '') {
    return { page: 'clusters' };
  }
  let parts;
  try {
    parts = path.split('/').map(decodeURIComponent);
  } catch {
    return { page: 'unknown' };
  }
  const [namespace, name, view, ...more] = parts;
  if (!namespace || !name || more.length || (view && view !== 'keys')) {
    return { page: 'unknown' };
  }
  if (!view) {
    return { page: 'cluster', namespace, name };
  }
  const asked = new URLSearchParams(query);
  return { page: 'keys', namespace, name, ...Object.fromEntries(QUERY.map((field) => [field, asked.get(field) ?? ''])) };
}

export function address(route) {
  if (route.page === 'clusters') {
    return '#/';
  }
  const cluster = `#/${encodeURIComponent(route.namespace)}/${encodeURIComponent(route.name)}`;
  if (route.page === 'cluster') {
    return cluster;
  }
  const query = new URLSearchParams(QUERY.filter((field) => route[field]).map((field) => [field, route[field]]));
  return `${cluster}/keys${query.size ? `?${query}` : ''}`;
}

/** Returns the API path of a cluster. */
export function resource({ namespace, name }) {
  return `clusters/${encodeURIComponent(namespace)}/${encodeURIComponent(name)}`;
}
