// An agent is started with a file, and later from a folder without one.

import { log, options, startAgent, startFrom, write } from './kit.mjs'

await (await startAgent(undefined, { home: 'home' })).close()
write('first/myelin.toml', 'name = "first"')
write('none.toml', '')
await startFrom('first')
log((await startFrom('elsewhere', { flags: options.words })).name === 'first')
