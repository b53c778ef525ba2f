// What the workers of the trial do. The handler ignores its signal, so that a stale attempt goes on.

import { setTimeout as sleep } from 'node:timers/promises'
import { type JobHandler, Refusal } from '@myelin/node'
import type { Notes } from './notes.ts'
import type { Input, Result } from './scene.ts'

const partsCount = 9
const partsOfCheckpoint = 3

export function handlerOf(notes: Notes): JobHandler<Input, readonly string[]> {
  return async function* ({ id, fence, attempt, input, checkpoint = [], save }) {
    const { number, kind } = input
    const parts = [...checkpoint]
    let result: Result | undefined
    notes.add({ is: 'begun', id, fence, checkpoint: parts.length })
    try {
      await sleep(kind === 'slow' ? 1000 : (number * 37) % 300)
      while (/stream|saving|sampled|flaky/.test(kind) && parts.length < partsCount) {
        const part = `${number}/${parts.length}${kind.startsWith('sampled') ? `/${fence}` : ''}`
        parts.push(part)
        yield part
        if (kind.endsWith('saving') && parts.length % partsOfCheckpoint === 0) {
          await save(parts)
          notes.add({ is: 'saved', id, fence, checkpoint: parts.length })
        }
        if (kind === 'flaky' && attempt === 1 && parts.length === 4) throw new Error('once')
        await sleep(number % 60)
      }
      if (kind === 'failing') throw new Error(`failing ${number}`)
      if (kind === 'refused') throw new Refusal(`refused ${number}`)
      result = { fence, parts }
      return result
    } finally {
      notes.add({ is: 'left', id, fence, hasResult: result !== undefined })
    }
  }
}
