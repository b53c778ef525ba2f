// A test can use a feature without importing it: through an agent, a setting or a command. These are the names that give
// such a use away. A package that has no entry here counts as core, so a change to it runs everything.

/** For a command whose name is a common word. Finds `myelin file send`, `'file send` and `'file', 'send'`. */
function command(first: string, ...second: readonly string[]): string {
  const rest = second.length > 0 ? `(?:['"], ['"]| )(?:${second.join('|')})` : ''
  return `(?:['"\`]|myelin )${first}${rest}\\b`
}

const word = (source: string): string => `\\b${source}\\b`

const sources: Readonly<Record<string, readonly string[]>> = {
  'features/a2a': ['a2a'],
  'features/assistants': [
    'assistant',
    word('(?:leases|mcp)'),
    '\\bhttp: [{t]',
    command('(?:hook|lease)'),
    command('connect', '--\\w+', 'claude', 'codex'),
    command('team', 'list', 'remove', 'withdraw'),
  ],
  'features/bridges': ['bridge'],
  'features/claims': [word('claims'), command('(?:door/)?claim')],
  'features/cluster': ['cluster'],
  'features/credentials': ['credentials?\\b', '\\.visit\\b'],
  'features/dark': ['dark'],
  'features/dashboard': ['dashboard'],
  'features/datagrams': ['datagram', 'udp', 'multicast'],
  'features/dtn': ['dtn', 'bitchat', word('bundles'), command('bundle')],
  'features/groups': [word('groups'), '\\.group\\b', command('(?:door/)?group')],
  'features/htx': ['htx', command('fingerprint')],
  'features/inference': ['inference', command('model', 'serve', 'ask')],
  'features/jobs': [word('jobs?'), command('work')],
  'features/learning': [
    word('learn(?:ing)?'),
    '\\btraining',
    command('swarm'),
    command('site', '[a-z]+'),
  ],
  'runtime/ai-sdk': ['ai-sdk'],
  'runtime/lint': ['\\blint'],
  // Routes, mixes, dark domains, coding agents and the gossip of claims build on it.
  'features/mesh': ['mesh', 'anycast', 'onion', 'dark', 'assistant', word('(?:mix(?:es)?|claims)')],
  'features/mix': [word('mix(?:es|net)?')],
  // It runs in every agent with a mesh or libp2p.
  'features/nat': [word('nat'), 'hole', 'punch', 'mesh', 'libp2p'],
  'features/onion': ['onion'],
  'features/privacy': [],
  'features/scores': [word('scores'), command('model', 'commit(?:ment)?', 'challenge', 'allow')],
  'features/shares': [
    word('(?:shares|offers|mcp)'),
    command('share'),
    command('(?:port|file)', 'share', 'use', 'send', 'receive'),
    command('stage', 'serve', 'chat', 'key', 'usage'),
  ],
  'features/stages': ['\\bstages: [{tf]', command('stage', 'list'), 'stage-list'],
  'features/tables': [],
  'features/threshold': ['threshold', command('ca', 'approve', 'members', 'replicate', 'reshare')],
  'features/topics': [word('retain(?:ed)?'), command('topic'), '\\btopics: [{tf]'],
  'features/vault': ['vault'],
  'packages/attestation': ['attest', 'evidence'],
  'packages/bbs': ['bbs', 'anonymous'],
  'integrations/engines': ['engine', 'nats', 'redis', 'etcd'],
  'packages/keystore': ['keystore', 'pkcs11', 'tpm', 'transit', 'provider'],
  'integrations/libp2p': ['libp2p', word('dht')],
  'runtime/browser': ['/browser', 'myelin[/_]embed', '\\bembed\\b'],
}

/** By the folder of the package. Each also finds an import of the package, or of its entry point in `myelin`. */
export const featureNames: ReadonlyMap<string, RegExp> = new Map(
  Object.entries(sources).map(([folder, names]) => {
    const imported = `myelin/${folder.split('/')[1]}\\b`
    return [folder, new RegExp([imported, ...names].join('|'), 'i')]
  }),
)

/** Code that names one of these walks through the declarations of all features. */
export const listsOfFeatures: RegExp = /\bbuiltInFeatures\b|\/src\/(?:commands|features)\.ts'/
