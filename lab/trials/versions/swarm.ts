// Times the command of `npm run swarm` in an earlier checkout and in this one, in pairs of alternating order.
// Fails if this one is slower in every pair.
//
//   npm run lab -- swarm-versions CHECKOUT [PAIRS]

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { checkouts, commandOf } from './checkouts.ts'

const roots = checkouts()
// The first runs fill the caches of compiled code.
roots.forEach(secondsOf)
const ratios = Array.from({ length: Number(process.argv[3] ?? 5) }, (_, pair) => {
  const seconds = pair % 2 ? roots.toReversed().map(secondsOf).reverse() : roots.map(secondsOf)
  console.log(`earlier ${seconds[0]!.toFixed(2)} s, present ${seconds[1]!.toFixed(2)} s`)
  return seconds[1]! / seconds[0]!
}).sort((a, b) => a - b)
console.log(`median ratio of present to earlier: ${ratios[ratios.length >> 1]!.toFixed(2)}`)
assert.ok(ratios[0]! <= 1, 'this checkout is slower in every pair')

function secondsOf(root: string): number {
  const startMs = performance.now()
  execFileSync(process.execPath, commandOf(root, 'swarm'), { stdio: 'pipe', timeout: 300_000 })
  return (performance.now() - startMs) / 1000
}
