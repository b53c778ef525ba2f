// Another user of the receiving machine must not read what has arrived.

import { statSync } from 'node:fs'
import { dirname } from 'node:path'
import { log, options, sendFolder, write } from './kit.mjs'

process.umask(options.umask ?? 0o022)
write('out/payroll.csv', 'name,salary')
const file = (await sendFolder()).get('payroll.csv')
log(
  [file, dirname(file), dirname(dirname(file))].map((path) =>
    (statSync(path).mode & 0o777).toString(8),
  ),
)
