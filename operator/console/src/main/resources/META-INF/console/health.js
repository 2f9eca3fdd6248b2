import { plural, sentence } from './words.js';

/**
 * How a cluster is, in a word and a tone: `good`, `busy` (the operator changes it), `warn` (look when you can),
 * `bad` (look at once) or `rest` (stopped on purpose).
 */
const PHASES = {
  Pending: ['busy', 'Pending'],
  Bootstrapping: ['busy', 'Starting'],
  Restoring: ['busy', 'Restoring'],
  Running: ['good', 'Healthy'],
  Updating: ['busy', 'Updating'],
  Scaling: ['busy', 'Scaling'],
  Degraded: ['warn', 'Degraded'],
  QuorumLost: ['bad', 'Quorum lost'],
  Hibernated: ['rest', 'Hibernated'],
  Paused: ['rest', 'Paused'],
  Deleting: ['busy', 'Deleting'],
  Failed: ['bad', 'Failed'],
};

export function verdict(cluster) {
  const [tone, word] = PHASES[cluster.phase] ?? ['warn', cluster.phase];
  const stopped = tone === 'rest' || tone === 'bad';
  if (!stopped && cluster.members > 0 && cluster.leader === null && !['Pending', 'Bootstrapping', 'Restoring', 'Deleting'].includes(cluster.phase)) {
    return { tone: 'bad', word: 'No leader' };
  }
  return tone === 'good' && !cluster.healthy ? { tone: 'warn', word: 'Needs attention' } : { tone, word };
}

/** What to know first about a cluster, in a sentence. */
export function summary(cluster) {
  if (cluster.message) {
    return sentence(cluster.message);
  }
  const { quorum } = cluster;
  if (!quorum) {
    return '';
  }
  if (quorum.voters === 1 && quorum.healthy === 1) {
    return 'The only member is serving. The cluster cannot tolerate a failure.';
  }
  const fail = quorum.mayFail === 0 ? 'cannot tolerate a failure' : `can tolerate ${plural(quorum.mayFail, 'failure')}`;
  return `${quorum.healthy} of ${plural(quorum.voters, 'member')} are healthy. The cluster ${fail}.`;
}

const GROUPS = [
  ['look', 'Needs attention', ['bad', 'warn']],
  ['busy', 'In progress', ['busy']],
  ['good', 'Healthy', ['good']],
  ['rest', 'Paused or hibernated', ['rest']],
];

/** Clusters by what they ask of whoever looks, the worst first; only groups that have some. */
export function grouped(clusters) {
  const order = ['bad', 'warn', 'busy', 'good', 'rest'];
  const judged = clusters
    .map((cluster) => ({ cluster, verdict: verdict(cluster) }))
    .sort((one, other) => order.indexOf(one.verdict.tone) - order.indexOf(other.verdict.tone) || full(one.cluster).localeCompare(full(other.cluster)));
  return GROUPS.map(([id, title, tones]) => ({ id, title, items: judged.filter((one) => tones.includes(one.verdict.tone)) })).filter(
    (group) => group.items.length,
  );
}

export function full({ namespace, name }) {
  return `${namespace}/${name}`;
}

/** What each part of a cluster's ring stands for: members by their roles, or as many as are ready. */
export function ringOf(cluster) {
  if (cluster.memberList?.length) {
    return cluster.memberList.map((member) => member.role);
  }
  return Array.from({ length: Math.max(cluster.members, cluster.ready) }, (_, index) => (index < cluster.ready ? 'follower' : 'down'));
}

/** What is different between two looks at a cluster, for somebody who watches it. */
export function differences(before, after) {
  const said = [];
  if (before.leader !== after.leader) {
    said.push(after.leader ? { tone: 'good', text: `${after.leader} is the leader.` } : { tone: 'bad', text: 'The cluster has no leader.' });
  }
  const former = new Map(before.memberList.map((member) => [member.name, member]));
  for (const member of after.memberList) {
    const was = former.get(member.name);
    former.delete(member.name);
    if (!was) {
      said.push({ tone: 'busy', text: `${member.name} was added.` });
    } else if (was.role !== 'down' && member.role === 'down') {
      said.push({ tone: 'warn', text: `${member.name} does not respond.` });
    } else if (was.role === 'down' && member.role !== 'down') {
      said.push({ tone: 'good', text: `${member.name} responds again.` });
    } else if (was.role === 'learner' && member.role !== 'learner') {
      said.push({ tone: 'good', text: `${member.name} was promoted to a voter.` });
    }
    if (was && member.version && was.version && was.version !== member.version) {
      said.push({ tone: 'busy', text: `${member.name} runs ${member.version}.` });
    }
    for (const alarm of member.alarms.filter((one) => !was?.alarms.includes(one))) {
      said.push({ tone: 'bad', text: `${member.name} has raised the alarm ${alarm}.` });
    }
  }
  for (const name of former.keys()) {
    said.push({ tone: 'busy', text: `${name} was removed.` });
  }
  const [old, present] = [verdict(before), verdict(after)];
  if (old.word !== present.word && present.word !== 'No leader') {
    said.push({ tone: present.tone, text: `State: ${present.word}.` });
  }
  return said;
}
