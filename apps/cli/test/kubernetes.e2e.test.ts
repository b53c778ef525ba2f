// The pods of deploy/kubernetes, from their manifests: a first start, and a second one on the same volumes.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { skipWithoutNamespaces } from '@myelin/fixtures/networks/namespaces'
import { eventually, skipWithoutTool, verifies } from '@myelin/testkit'
import { Kubelet, type Pod, podOf, type Running } from './kubelet.ts'

const skip = skipWithoutNamespaces || skipWithoutTool('softhsm2-util')

async function succeeds({ ended }: Running): Promise<string> {
  const { code, stdout, stderr } = await ended
  assert.equal(code, 0, stderr)
  return stdout
}

async function start(kubelet: Kubelet, pod: Pod): Promise<Running> {
  const [container] = pod.containers
  kubelet.mount(pod)
  await succeeds(kubelet.run(pod, pod.initContainers[0]))
  const running = kubelet.run(pod, container)
  const probes = [container.startupProbe, container.readinessProbe, container.livenessProbe]
  for (const probe of probes.filter((one) => one !== undefined))
    await eventually(
      async () => {
        if (running.program.exitCode !== null) assert.fail((await running.ended).stderr)
        return await kubelet.passes(probe)
      },
      { what: `${pod.name} to pass ${JSON.stringify(probe)}`, withinMs: 90_000, everyMs: 300 },
    )
  return running
}

test('the authority and an agent start on empty volumes, and again after fsGroup', {
  skip,
  tags: ['slow'],
}, async () => {
  verifies('R186')
  const [authority, agent] = [podOf('secure.yaml'), podOf('internal.yaml')]
  await using kubelet = await Kubelet.start()
  const { secrets } = kubelet
  Object.assign(secrets, {
    token: { pin: 'for-this-test\n' },
    'token-so': { pin: 'also-for-it\n' },
  })
  const first = await start(kubelet, authority)

  kubelet.mount(agent)
  const early = await kubelet.run(agent, agent.initContainers[0]).ended
  assert.equal(early.code, 1)
  assert.match(early.stderr, /put a new token for agent-0/)

  const words =
    'myelin ca token agent-0 --ca ca --can all --at https://authority.myelin-secure.svc.cluster.local'
  const token = await succeeds(kubelet.run(authority, authority.containers[0], words.split(' ')))
  secrets.tokens = { 'agent-0': token }
  const pods = [await start(kubelet, agent), first]
  const identities = () => [
    readFileSync(join(kubelet.volume(agent, 'home'), 'home/agent.key')),
    readFileSync(join(kubelet.volume(authority, 'home'), 'ca/root.pem')),
  ]
  const before = identities()

  for (const { program } of pods) program.kill('SIGKILL')
  await Promise.all(pods.map(({ ended }) => ended))
  delete secrets['token-so']
  await Promise.all([start(kubelet, agent), start(kubelet, authority)])
  assert.ok(identities().every((bytes, i) => bytes.equals(before[i] as Buffer)))
})
