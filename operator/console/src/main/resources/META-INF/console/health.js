import { plural, sentence } from './words.js';

/**
 * A cluster's health is a label and a severity, called tone: `good`, `busy` (the operator is changing it), `warn` (needs attention),
 * `bad` (needs attention immediately) or `rest` (paused or hibernated).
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
  if (!stopped && cluster.writesRefused) {
    return { tone: 'bad', word: 'Writes refused' };
  }
  return tone === 'good' && !cluster.healthy ? { tone: 'warn', word: 'Needs attention' } : { tone, word };
}

/** Returns a one-line summary of a cluster's health. */
export function summary(cluster) {
  if (cluster.message) {
    // The verdict beside it already says that writes are refused.
    const said = verdict(cluster).word === 'Writes refused' ? /^writes are refused(, because|:) /i : '';
    return sentence(cluster.message.replace(said, ''));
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

/** Groups clusters by severity, worst first, and omits empty groups. */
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

/** Returns the role for each segment of a cluster's ring. Without a member list, it uses the number of ready members. */
export function ringOf(cluster) {
  if (cluster.memberList?.length) {
    return cluster.memberList.map((member) => member.role);
  }
  return Array.from({ length: Math.max(cluster.members, cluster.ready) }, (_, index) => (index < cluster.ready ? 'follower' : 'down'));
}

/** Describes the changes between two states of a cluster, for the section "Live changes". */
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
