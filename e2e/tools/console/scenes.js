/** Sample clusters in the format of the console's API: healthy, updating and broken. */
const GIB = 1 << 30;
const MIB = 1 << 20;

export const before = (seconds) => new Date(Date.now() - seconds * 1000).toISOString();
const DAY = 86_400;

const member = (name, role, more = {}) => ({
  name,
  id: [...name].reduce((hash, letter) => (hash * 31n + BigInt(letter.charCodeAt(0))) % (1n << 64n), 7n).toString(16),
  role,
  version: '0.1.0',
  raftIndex: '184203',
  lag: '0',
  dbSize: 412 * MIB,
  dbSizeInUse: 367 * MIB,
  quota: 2 * GIB,
  alarms: [],
  message: null,
  node: `node-${name.at(-1)}`,
  zone: `eu-1${'abc'[name.at(-1) % 3]}`,
  ...more,
});
const away = { version: '0.1.0', raftIndex: null, lag: null, dbSize: null, dbSizeInUse: null };

const fact = (type, status, reason, message = '', good = true, since = 3 * DAY) => ({ type, status, good, reason, message, since: before(since) });
const facts = (...others) => {
  const usual = [
    fact('Ready', 'True', 'AllHealthy'),
    fact('QuorumAvailable', 'True', 'LeaderAgreed'),
    fact('Progressing', 'False', 'Stable'),
    fact('Degraded', 'False', 'Healthy'),
    fact('SpecAccepted', 'True', 'Accepted'),
    fact('DataConsistent', 'True', 'NoAlarm'),
    fact('StorageHealthy', 'True', 'EnoughSpace'),
    fact('CertificatesValid', 'True', 'Valid'),
    fact('BackupHealthy', 'True', 'Verified'),
    fact('FaultDomainsSpread', 'True', 'Spread', 'at most 1 voters in one zone'),
    fact('OperatorAttention', 'False', 'None'),
  ];
  return usual.map((one) => others.find((other) => other.type === one.type) ?? one);
};

const event = (reason, message, last, more = {}) => ({ type: 'Normal', reason, message, count: 1, last: before(last), ...more });
const backup = (name, hours, more = {}) => ({
  name,
  type: 'Full',
  state: 'Completed',
  finished: before(hours * 3600),
  size: 118 * MIB,
  revision: '183977',
  verified: null,
  message: '',
  ...more,
});

function cluster(name, more) {
  const whole = {
    namespace: 'shop',
    name,
    phase: 'Running',
    healthy: true,
    members: 3,
    ready: 3,
    leader: `${name}-1`,
    message: '',
    version: '0.1.0',
    memberList: [member(`${name}-0`, 'follower'), member(`${name}-1`, 'leader'), member(`${name}-2`, 'follower', { lag: '3', raftIndex: '184200' })],
    quorum: { voters: 3, healthy: 3, required: 2, mayFail: 1 },
    alarms: [],
    action: null,
    conditions: facts(),
    certificates: [
      { name: `${name}-authority`, expires: before(-3311 * DAY), daysLeft: 3311 },
      { name: `${name}-members`, expires: before(-201 * DAY), daysLeft: 201 },
      { name: `${name}-operator`, expires: before(-201 * DAY), daysLeft: 201 },
    ],
    backups: [
      backup('nightly-20261224', 9, { state: 'Verified', verified: before(8.9 * 3600) }),
      backup('nightly-20261223', 33),
      backup('nightly-20261222', 57, { size: 116 * MIB }),
    ],
    schedules: [{ name: 'nightly', schedule: '0 3 * * *', suspended: false, last: before(9 * 3600), next: before(-15 * 3600), lastBackup: 'nightly-20261224', message: '' }],
    events: [
      event('BackupVerified', 'nightly-20261224: the content matches', 8.9 * 3600),
      event('BackupCompleted', 'nightly-20261224: 118 MiB to revision 183977', 9 * 3600),
      event('LeaderTransferred', `${name}-1 is the leader`, 12 * 3600),
    ],
    may: { events: true, backups: true, keys: true, operate: false, backUp: false },
    ...more,
  };
  return { ...whole, events: whole.events.map((one) => ({ ...one, object: `KvorumCluster/${name}` })) };
}

export const healthy = (name = 'orders') => cluster(name, {});

export const rolling = (name = 'sessions') =>
  cluster(name, {
    phase: 'Updating',
    healthy: false,
    ready: 2,
    leader: `${name}-1`,
    message: `restarting members: ${name}-0 is starting`,
    memberList: [
      member(`${name}-0`, 'down', { ...away, version: '0.2.0', message: 'The member is starting.' }),
      member(`${name}-1`, 'leader'),
      member(`${name}-2`, 'follower', { version: '0.2.0', lag: '12', raftIndex: '184191' }),
    ],
    quorum: { voters: 3, healthy: 2, required: 2, mayFail: 0 },
    action: { what: `restart member ${name}-0: start`, why: `version 0.2.0 is rolled out; ${name}-1 is the leader and restarts last`, since: before(14) },
    conditions: facts(
      fact('Ready', 'False', 'Updating', `restarting members: ${name}-0 is starting`, false, 55),
      fact('Progressing', 'True', 'RollingUpdate', `${name}-0 is starting`, false, 55),
    ),
    events: [
      event('Restarting', `restarting ${name}-0: version 0.2.0`, 14),
      event('Restarted', `${name}-2 serves again`, 17),
      event('Restarting', `restarting ${name}-2: version 0.2.0`, 44),
      event('RolloutStarted', 'version 0.2.0, 3 members', 55),
      event('BackupCompleted', 'nightly-20261224: 118 MiB to revision 183977', 9 * 3600),
    ],
  });

export const broken = (name = 'carts') =>
  cluster(name, {
    phase: 'QuorumLost',
    healthy: false,
    ready: 1,
    leader: null,
    message: 'members are missing, but their volumes exist; bring their nodes and pods back',
    memberList: [
      member(`${name}-0`, 'down', { ...away, message: 'The member does not respond.' }),
      member(`${name}-1`, 'down', { ...away, message: 'The member does not respond.' }),
      member(`${name}-2`, 'follower', { lag: null, dbSize: 1.9 * GIB, dbSizeInUse: 1.1 * GIB, alarms: ['NOSPACE'], message: 'The member has no leader.' }),
    ],
    quorum: { voters: 3, healthy: 1, required: 2, mayFail: 0 },
    alarms: [{ alarm: 'NOSPACE', memberId: member(`${name}-2`).id }],
    action: { what: 'frozen', why: 'without a majority nothing is changed: bring back one of the two members that are missing', since: before(190) },
    conditions: facts(
      fact('Ready', 'False', 'QuorumLost', '', false, 190),
      fact('QuorumAvailable', 'False', 'TransientLoss', 'members are missing, but their volumes exist; bring their nodes and pods back', false, 190),
      fact('Progressing', 'True', 'Frozen', '', false, 190),
      fact('StorageHealthy', 'False', 'QuotaExceeded', 'the database has reached its quota; writes are refused until space is freed and the NOSPACE alarm is disarmed', false, 2400),
      fact('BackupHealthy', 'False', 'LastRunFailed', 'nightly-20261224: DestinationUnavailable: the bucket refuses the credentials', false, 9 * 3600),
    ),
    certificates: [
      { name: `${name}-members`, expires: before(-5 * DAY), daysLeft: 5 },
      { name: `${name}-authority`, expires: before(-911 * DAY), daysLeft: 911 },
    ],
    backups: [
      backup('nightly-20261224', 9, { state: 'Failed', size: null, revision: null, message: 'the bucket refuses the credentials' }),
      backup('nightly-20261223', 33, { state: 'Verified', verified: before(32.8 * 3600) }),
    ],
    events: [
      event('QuorumLost', '1 of 3 voters is healthy, and 2 are needed', 190, { type: 'Warning' }),
      event('MemberUnhealthy', `${name}-0 does not respond`, 190, { type: 'Warning', count: 4 }),
      event('MemberUnhealthy', `${name}-1 does not respond`, 204, { type: 'Warning', count: 4 }),
      event('QuotaExceeded', 'writes are refused', 2400, { type: 'Warning' }),
      event('BackupFailed', 'nightly-20261224: the bucket refuses the credentials', 9 * 3600, { type: 'Warning' }),
    ],
  });

export const asleep = (name = 'staging') =>
  cluster(name, { phase: 'Hibernated', healthy: false, ready: 0, leader: null, memberList: [], quorum: null, message: '', conditions: facts(fact('Ready', 'False', 'Hibernated', '', false)) });

const BYTES = Buffer.from([0x6b, 0x38, 0x73, 0x00, 0x0a, 0x09, 0x0a, 0x02, 0x76, 0x31, 0x12, 0x03, 0x50, 0x6f, 0x64, 0xff, 0x12, 0x80, 0x04]);

/** Fills a store with typical keys, and with binary data and HTML that the console must show as plain text. */
export function fill(store) {
  store.put('/config/currency', 'EUR');
  store.put('/config/features', '{"checkout":{"express":true,"limit":12345678901234567890},"regions":["eu-1","us-2"],"notes":[]}');
  store.put('/config/greeting', 'Grüß Gott\nこんにちは');
  store.put('/config/greeting', 'Grüß Gott\nこんにちは\nשלום');
  store.put('/html/<img src=x onerror="document.title=1">', '<script>document.body.remove()</script><b>bold</b>');
  store.put('/html/turned\u2066', 'access\u202e txt.exe\u200b ends here');
  store.put(Buffer.from([0x01, 0x2f, 0xff]), 'a key that is no text');
  store.put('/registry/pods/shop/cart-7d9f', BYTES);
  store.put('/sessions/gone', 'once');
  store.delete('/sessions/gone');
  for (let number = 1; number <= 230; number++) {
    store.put(`/sessions/${String(number).padStart(4, '0')}`, JSON.stringify({ user: number, cart: number % 7 }));
  }
  store.put('/config/currency', 'CHF');
}
