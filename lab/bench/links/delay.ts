// Joins two TUN devices of its network namespace, `near` and `far`, by the link in its argument. It
// ends with its standard input.

import { openTun } from '../../networks/lossy/bottleneck.ts'
import { carry, type LinkQuality } from '../lossy/carry.ts'

const link = JSON.parse(process.argv[2] as string) as LinkQuality
const [near, far] = [openTun('near'), openTun('far')]
// A write to a device that is down fails, so a line says when both are up.
process.stdin.once('data', () => {
  carry(near, far, link)
  carry(far, near, link)
  console.log('carrying')
})
process.stdin.on('end', () => process.exit())
console.log('ready')
