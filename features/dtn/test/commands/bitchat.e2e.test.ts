// Four agents in a row, each a process of its own that hears only those next to it.

import assert from 'node:assert/strict'
import { mkdirSync, mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { runMyelin, startMyelin } from '@myelin/fixtures/command/run-myelin'
import { freeArea, loopback } from '@myelin/fixtures/radios/radio-scene'
import { verifies } from '@myelin/testkit'

const environment = { MYELIN_BITCHAT__INTERFACE: loopback, MYELIN_DISCOVERY__USE: 'static' }

test('mail and its receipt cross three radio hops, two of them at strangers', {
  tags: ['slow'],
}, async () => {
  verifies('R258', 'R259')
  using root = mkdtempDisposableSync(join(tmpdir(), 'myelin-bitchat-'))
  const place = (name: string) => ({ cwd: join(root.path, name), environment })
  const run = async (name: string, ...words: string[]) => {
    const { code, stdout, stderr } = await runMyelin([...words, '--json'], place(name))
    assert.equal(code, 0, stderr)
    return JSON.parse(stdout)
  }
  const names = ['ann', 'ben', 'cem', 'dia']
  for (const name of names) mkdirSync(place(name).cwd)
  const [ann, , , dia] = await Promise.all(names.map((name) => run(name, 'init', '--name', name)))
  await Promise.all([
    run('ann', 'trust', 'add', dia.agent, '--name', 'dia'),
    run('dia', 'trust', 'add', ann.agent, '--name', 'ann'),
  ])
  const areas = [await freeArea(), await freeArea(), await freeArea()]
  await using running = new AsyncDisposableStack()
  const agents = names.map((name, at) => {
    const radios = areas
      .slice(Math.max(0, at - 1), at + 1)
      .flatMap((one) => ['--bitchat', one.radio])
    const words = ['up', '--json', '--listen', `/ip4/${loopback}/tcp/0`, ...radios]
    return running.use(startMyelin(words, place(name)))
  })
  await Promise.all(agents.map((agent) => agent.line(/"event":"ready"/)))

  const reader = running.use(startMyelin(['inbox', '--watch', '--read', '--json'], place('dia')))
  const wish = ['--receipt', 'read', '--timeout-ms', '120000']
  const { receipt } = await run('ann', 'send', 'dia', 'all well', ...wish)
  assert.deepEqual([receipt.level, receipt.signer], ['read', dia.agent])
  await reader.line(/all well/)
  const [{ heard }, { path }] = await Promise.all([
    run('ann', 'bundle', 'radio'),
    run('ann', 'explain', 'dia'),
  ])
  assert.deepEqual(heard[0], { agent: dia.agent, hops: 3, isAdmitted: true, sleeps: false })
  assert.equal(path, 'bundle')
})
