// A script sends a folder with a pipe and an empty file.

import { execFileSync } from 'node:child_process'
import { log, sendFolder, write } from './kit.mjs'

write('out/dump.sql', 'select 1')
write('out/logs/empty', '')
execFileSync('mkfifo', ['out/pipe'])
log([...(await sendFolder()).keys()])
