/**
 * Converts between routes and the fragment of the URL:
 * `#/`, `#/NAMESPACE/CLUSTER`, `#/NAMESPACE/CLUSTER/TAB?prefix=&after=&key=&revision=&from=&id=&deleted=`.
 * A prefix is kept as it was typed. Keys are in base64url, as the server expects them.
 */
const QUERY = ['prefix', 'after', 'key', 'revision', 'from', 'id', 'deleted'];
const REVISIONS = ['revision', 'from'];

/** The pages of a cluster, with their titles. */
export const TABS = { cluster: 'Status', graphs: 'Graphs', load: 'Load', usage: 'Usage', keys: 'Keys', leases: 'Leases', services: 'Services' };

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
  if (!namespace || !name || more.length || (view && !Object.hasOwn(TABS, view))) {
    return { page: 'unknown' };
  }
  if (!view) {
    return { page: 'cluster', namespace, name };
  }
  const asked = new URLSearchParams(query);
  const given = (field) => (REVISIONS.includes(field) && !/^\d+$/.test(asked.get(field)) ? '' : (asked.get(field) ?? ''));
  return { page: view, namespace, name, ...Object.fromEntries(QUERY.map((field) => [field, given(field)])) };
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
  return `${cluster}/${route.page}${query.size ? `?${query}` : ''}`;
}

/** Returns the API path of a cluster. */
export function resource({ namespace, name }) {
  return `clusters/${encodeURIComponent(namespace)}/${encodeURIComponent(name)}`;
}
