// In processes of their own, since the setting is one of the process. V8 says itself how far the heap may grow.

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'

const mib = 1024 * 1024

/** The limit after the last of three full collections, with so many megabytes of objects in the heap. */
function limitBytes({ heapMib, isRoomy }: { heapMib: number; isRoomy: boolean }): number {
  const program = `
    import { keepHeapRoomy } from '../../../daemon/src/service/heap-room.ts'
    import { setImmediate as turn } from 'node:timers/promises'
    const kept = Array.from({ length: ${heapMib} }, () => new Array(${mib / 8}).fill({}))
    ${isRoomy ? 'using room = keepHeapRoomy()' : ''}
    for (let i = 0; i < 3; i += 1) {
      gc()
      await turn()
    }
    if (kept.length > 1e6) console.log(kept)`
  const options = ['--expose-gc', '--trace-gc-nvp']
  const printed = execFileSync(
    process.execPath,
    [...options, '--input-type=module', '--eval', program],
    { cwd: import.meta.dirname, encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] },
  )
  const limits = [...printed.matchAll(/"gc":"mc".*?"old_gen_allocation_limit":(\d+)/g)]
  assert.ok(limits.length >= 3)
  return Number(limits.at(-1)?.[1])
}

test('a small heap may grow by a quarter of a gigabyte, a large one as V8 thinks best', () => {
  const small = limitBytes({ heapMib: 1, isRoomy: true })
  assert.ok(small > 160 * mib, `${small}`)
  const [own, large] = [false, true].map((isRoomy) => limitBytes({ heapMib: 200, isRoomy }))
  assert.ok((large as number) < 1.5 * (own as number), `${own}, ${large}`)
})

/** Lets 2 GiB of payloads pass through a process that keeps the last so many megabytes. */
function passPayloads(keptMib: number): { fullCollections: number; peakMib: number } {
  const program = `
    import { keepHeapRoomy } from '../../../daemon/src/service/heap-room.ts'
    import { setImmediate as turn } from 'node:timers/promises'
    using room = keepHeapRoomy()
    gc()
    const kept = []
    for (let i = 0; i < 2048 * 16; i += 1) {
      kept[i % ${keptMib * 16}] = Buffer.allocUnsafeSlow(65536).fill(1)
      // A session releases the ciphertext of each.
      Buffer.allocUnsafeSlow(65536).buffer.transfer(0)
      if (i % 16 === 0) await turn()
    }
    console.log('peak', process.resourceUsage().maxRSS)`
  const printed = execFileSync(
    process.execPath,
    ['--expose-gc', '--trace-gc', '--input-type=module', '--eval', program],
    { cwd: import.meta.dirname, encoding: 'utf8' },
  )
  const peakMib = Number(/peak (\d+)/.exec(printed)?.[1]) / 1024
  return { fullCollections: printed.match(/Mark-Compact/g)?.length ?? 0, peakMib }
}

test('payloads that pass cause few full collections, and those that stay a while are freed', {
  skip:
    !process.version.startsWith('v26.') && 'only Node.js 26 has one limit for heap and payloads',
}, () => {
  const { fullCollections } = passPayloads(1)
  assert.ok(fullCollections <= 5, `${fullCollections} full collections`)
  const { peakMib } = passPayloads(200)
  assert.ok(peakMib < 1024, `${peakMib} MiB`)
})
