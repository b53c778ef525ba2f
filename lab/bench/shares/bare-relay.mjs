// Starts a command and copies its input and output, without reading or encrypting them. A call through a
// share passes three processes, so three of these are its floor.

import { spawn } from 'node:child_process'

const child = spawn(process.argv[2], process.argv.slice(3), { stdio: ['pipe', 'pipe', 'inherit'] })
process.stdin.pipe(child.stdin)
child.stdout.pipe(process.stdout)
