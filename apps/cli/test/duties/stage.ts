// Starts the daemons of a scene, and makes them known to each other.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemRandom } from '@myelin/base/system'
import { MeshKey } from '@myelin/identity'
import { freePort } from '@myelin/testkit'
import { Machine, until } from './machine.ts'
import { type Play, type Scene, scenes } from './use.ts'

export async function openScene(
  name: keyof typeof scenes,
  plays: readonly Play[],
  opened: AsyncDisposableStack,
  program?: string,
): Promise<Scene> {
  const root = opened.use(mkdtempDisposableSync(join(tmpdir(), 'myelin-duties-'))).path
  const all = scenes[name].map((one) => opened.use(new Machine(root, one, program)))
  const [ann, bob] = all as [Machine, Machine]
  const scene = { ann, bob, last: all.at(-1) as Machine, all, opened }
  await Promise.all(all.map((machine) => machine.ok('init', machine.name)))
  for (const play of plays) await play.prepare?.(scene)
  for (const { listen } of all)
    if (listen.length === 0) listen.push(`/ip4/127.0.0.1/tcp/${await freePort()}`)
  await (name === 'mesh' ? formMesh(scene, root) : introduce(scene))
  return scene
}

async function introduce({ all }: Scene): Promise<void> {
  for (const machine of all) machine.configure()
  await Promise.all(all.map((machine) => machine.up()))
  for (const [at, guest] of all.entries())
    for (const host of all.slice(0, at))
      await guest.call('join', { token: (await host.call('invite', {})).token })
}

async function formMesh({ ann, all }: Scene, root: string): Promise<void> {
  const keyFile = join(root, 'mesh.key')
  writeFileSync(keyFile, MeshKey.generate(systemRandom).toText(), { mode: 0o600 })
  const start = (machine: Machine, discovery: Readonly<Record<string, unknown>>) => {
    Object.assign(
      machine.settings,
      { 'mesh.isOn': true, 'mesh.admission': 'accept', 'mesh.keyFile': keyFile },
      discovery,
    )
    machine.configure()
    return machine.up()
  }
  await start(ann, { 'discovery.use': ['static'] })
  const door = `${ann.listen[0]}/p2p/${ann.id}`
  const discovery = { 'discovery.use': ['bootstrap'], 'discovery.bootstrap': [door] }
  await Promise.all(all.slice(1).map((machine) => start(machine, discovery)))
  for (const machine of all)
    await until(async () => assert.equal((await machine.call('status', {})).peers, all.length - 1))
}
