// Agents with homes that trust each other, and can be stopped, backed up and restored.

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import type { TestContext } from 'node:test'
import {
  confirmRestore,
  createAgent,
  type NodeAgent,
  restoreFolder,
  saveFolder,
} from '@myelin/node'

export async function homesOf(t: TestContext, names: readonly string[]) {
  const root = mkdtempSync(join(tmpdir(), 'myelin-homes-'))
  const agents = new Map<string, NodeAgent>()
  const at = (name: string) => agents.get(name) as NodeAgent
  const home = (name: string) => join(root, name)
  const stop = (...some: string[]) => Promise.all(some.map((one) => at(one).close({ drainMs: 0 })))
  t.after(async () => {
    await stop(...agents.keys())
    rmSync(root, { recursive: true })
  })
  const start = async (name: string) => {
    const listen = [`/memory/${basename(root)}-${name}`]
    agents.set(name, await createAgent({ name, home: home(name), listen }))
  }
  const save = (name: string) => saveFolder({ folder: home(name), target: home(`${name}.saved`) })
  const restore = async (name: string) => {
    await stop(name)
    rmSync(home(name), { recursive: true })
    const { todo } = await restoreFolder({ from: home(`${name}.saved`), folder: home(name) })
    await confirmRestore(home(name))
    await start(name)
    return todo.join('\n')
  }
  for (const [i, name] of names.entries()) {
    await start(name)
    for (const other of names.slice(0, i)) await at(name).join(await at(other).invite())
  }
  return { at, home, start, stop, save, restore, ids: names.map((name) => at(name).id) }
}
