// Two network namespaces that a veth pair joins. To the kernel these are two hosts, although they
// share the processors.

import { Machine } from '@myelin/fixtures/networks/namespaces'
import type { Host, Hosts } from '../peers/host.ts'

export async function twoHosts(): Promise<Hosts & AsyncDisposable> {
  if (process.platform !== 'linux' || process.getuid?.() !== 0)
    throw new Error('network namespaces need Linux and root')
  await using opened = new AsyncDisposableStack()
  const [here, there] = ['near', 'far'].map((name) =>
    opened.adopt(new Machine(`myelin-bench-${process.pid}-${name}`), (one) => one.close()),
  ) as [Machine, Machine]
  const pair = ['link', 'add', 'wire', 'type', 'veth', 'peer', 'name', 'wire']
  here.run('ip', [...pair, 'netns', there.namespace])
  const [near, far] = [hostOf(here, '10.0.0.1'), hostOf(there, '10.0.0.2')]
  const kept = opened.move()
  return { near, far, [Symbol.asyncDispose]: () => kept.disposeAsync() }
}

function hostOf(machine: Machine, address: string): Host {
  machine.run('ip', ['address', 'add', `${address}/24`, 'dev', 'wire'])
  machine.run('ip', ['link', 'set', 'wire', 'up'])
  return {
    address,
    command: (program, words) => ['ip', ['netns', 'exec', machine.namespace, program, ...words]],
  }
}
