// The second release of a service has a file that tries to weaken a requirement, and starts twice.
// since: 4a23c4cd

import { log, myelin, startAgent, startFrom, write } from './kit.mjs'

await (await startAgent(undefined, { home: 'home' })).close()
write('first/myelin.toml', '[session]\npostQuantumPeers = "require"')
write('second/myelin.toml', '[session]\npostQuantumPeers = "pin"')
for (const folder of ['first', 'second', 'second']) await startFrom(folder)
for (const cwd of ['first', 'second']) {
  const { stdout } = await myelin('config show --json --home ../home', { cwd })
  log(JSON.parse(stdout).configuration.session.postQuantumPeers)
}
