// A script sends a project in which another agent has its home.

import { log, sendFolder, startAgent, write } from './kit.mjs'

write('out/notes.txt', 'notes')
await (await startAgent('reviewer', { home: 'out/reviewer' })).close()
const arrived = await sendFolder()
log(['notes.txt', 'reviewer/agent.key'].filter((name) => arrived.has(name)))
