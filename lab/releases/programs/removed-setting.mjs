// Each release of a service has a folder with its settings. The second has removed one.

import { log, options, startAgent, startFrom, write } from './kit.mjs'

await (await startAgent(undefined, { home: 'home' })).close()
write('first/myelin.toml', 'name = "first"')
write('second/myelin.toml', '[log]\nlevel = "warn"')
await startFrom('first')
log((await startFrom('second', { flags: options.words })).name === 'first')
