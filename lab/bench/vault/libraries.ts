// Libraries that merge documents, for the bench "vault". They hold everything in memory, and neither
// sign nor store.

import { randomBytes } from 'node:crypto'
import { load } from '../rivals/rivals.ts'
import { keyOf, wordOf } from './own.ts'

export interface Library {
  readonly name: string
  /** Writes values in transactions of `each`. */
  write(count: number, keys: number, each: number): void
  /** Lets so many tasks come and go, each in a change of its own, as newcomer.mjs does. */
  board(tasks: number): Board
}

export interface Board {
  /** In the smallest form that the library has. */
  readonly saved: Uint8Array
  /** Loads the whole history. Returns the number of tasks. */
  load(): number
}

export const liveTasks = 100

interface TaskMap {
  set(key: string, value: string): void
  delete(key: string): void
  readonly size: number
}

function play(tasks: number, map: Omit<TaskMap, 'size'>, commit = (): void => {}): void {
  for (let task = 0; task < tasks; task += 1) {
    map.set(`task/${task}`, randomBytes(50).toString('hex'))
    commit()
    if (task >= liveTasks) map.delete(`task/${task - liveTasks}`)
    commit()
  }
}

interface Yjs {
  Doc: new () => YDoc
  encodeStateAsUpdateV2(document: YDoc): Uint8Array
  applyUpdateV2(document: YDoc, update: Uint8Array): void
}

interface YDoc {
  getMap(name: string): TaskMap
  transact(change: () => void): void
}

interface LoroDoc {
  getMap(name: string): TaskMap
  commit(): void
  oplogFrontiers(): unknown
  export(options: { mode: string; frontiers?: unknown }): Uint8Array
  import(bytes: Uint8Array): void
}

interface Automerge {
  init(): object
  save(document: object): Uint8Array
  load(bytes: Uint8Array): object
  change(document: object, change: (document: Record<string, unknown>) => void): object
  ImmutableString: new (text: string) => unknown
}

export async function libraries(note?: (text: string) => void): Promise<readonly Library[]> {
  try {
    return [await yjs(), await loro(), await automerge()]
  } catch {
    note?.('the libraries are not installed: npm ci --prefix lab/bench/rivals')
    return []
  }
}

async function yjs(): Promise<Library> {
  const { Doc, encodeStateAsUpdateV2, applyUpdateV2 } = await load<Yjs>('yjs')
  return {
    name: 'yjs',
    board(tasks) {
      const document = new Doc()
      play(tasks, document.getMap('map'))
      const saved = encodeStateAsUpdateV2(document)
      const load = () => {
        const copy = new Doc()
        applyUpdateV2(copy, saved)
        return copy.getMap('map').size
      }
      return { saved, load }
    },
    write(count, keys, each) {
      const document = new Doc()
      const map = document.getMap('map')
      for (let from = 0; from < count; from += each)
        document.transact(() => {
          for (let i = from; i < from + each; i += 1) map.set(keyOf(i % keys), wordOf(i))
        })
    },
  }
}

async function loro(): Promise<Library> {
  const { LoroDoc } = await load<{ LoroDoc: new () => LoroDoc }>('loro-crdt')
  return {
    name: 'loro',
    board(tasks) {
      const document = new LoroDoc()
      play(tasks, document.getMap('map'), () => document.commit())
      const whole = document.export({ mode: 'snapshot' })
      const load = () => {
        const copy = new LoroDoc()
        copy.import(whole)
        return copy.getMap('map').size
      }
      const frontiers = document.oplogFrontiers()
      return { saved: document.export({ mode: 'shallow-snapshot', frontiers }), load }
    },
    write(count, keys, each) {
      const document = new LoroDoc()
      const map = document.getMap('map')
      for (let from = 0; from < count; from += each) {
        for (let i = from; i < from + each; i += 1) map.set(keyOf(i % keys), wordOf(i))
        document.commit()
      }
    },
  }
}

async function automerge(): Promise<Library> {
  const library = await load<Automerge>('@automerge/automerge')
  return {
    name: 'automerge',
    board(tasks) {
      let document = library.init()
      const change = (key: string, value?: string) => {
        document = library.change(document, (map) => {
          if (value === undefined) delete map[key]
          else map[key] = new library.ImmutableString(value)
        })
      }
      play(tasks, { set: change, delete: change })
      const saved = library.save(document)
      return { saved, load: () => Object.keys(library.load(saved)).length }
    },
    write(count, keys, each) {
      let document = library.init()
      for (let from = 0; from < count; from += each)
        document = library.change(document, (map) => {
          for (let i = from; i < from + each; i += 1)
            map[keyOf(i % keys)] = new library.ImmutableString(wordOf(i))
        })
    },
  }
}
