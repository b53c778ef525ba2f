// A program runs an agent with `control`, and looks for its two sockets.

import { existsSync } from 'node:fs'
import { log, myelin, startAgent } from './kit.mjs'

await using _agent = await startAgent('office', { home: 'office', control: true })
log('status exits with', (await myelin('status --home office')).code)
log('door.sock', existsSync('office/door.sock'))
