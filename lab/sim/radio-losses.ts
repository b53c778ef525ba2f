// Sends messages over BitChat along a line of nodes in simulated air, which loses frames, and prints
// how many arrive, how long that takes and how many frames it costs. Each run gives the same figures.
//
//   npm run lab -- radio

import { Air, type Station } from '@myelin/fixtures/radios/air'
import { median } from '../bench/harness.ts'

const messages = 20
/** About a short mail, with its encryption and its bundle. */
const payload = new Uint8Array(1600)

console.log('| Hops | Loss at each hop | Confirmed | Median seconds | Frames of the sender |')
console.log('|---|---|---|---|---|')
for (const hops of [1, 3, 7])
  for (const loss of [0, 0.1, 0.2, 0.3]) {
    const seconds: number[] = []
    const frames: number[] = []
    for (let seed = 0; seed < messages; seed += 1) {
      const sent = await sendOne(seed, hops, loss)
      if (sent === undefined) continue
      seconds.push(sent.ms / 1000)
      frames.push(sent.frames)
    }
    const medians = seconds.length === 0 ? ['–', '–'] : [median(seconds).toFixed(1), median(frames)]
    const cells = [hops, `${100 * loss} %`, `${seconds.length} of ${messages}`, ...medians]
    console.log(`| ${cells.join(' | ')} |`)
  }

async function sendOne(seed: number, hops: number, loss: number) {
  const air = new Air(seed)
  const line = air.stations(hops + 1)
  const [{ mesh }, { key }] = [line[0], line[hops]] as [Station, Station]
  // By then the first announcements have died down.
  await air.clock.advance(20_000)
  air.loss = loss
  const own = () => mesh.counts.sent - mesh.counts.repeated
  const [startMs, before] = [air.clock.monotonicMs(), own()]
  const answer = await air.complete(mesh.send(key, payload)).catch(() => undefined)
  return answer && { ms: air.clock.monotonicMs() - startMs, frames: own() - before }
}
