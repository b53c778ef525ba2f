// From the installed package: three sites train on tables, one serves the model encrypted, and a caller without a name
// gets the predictions of the plain model.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { type Machine, until } from '@myelin/fixtures/duties'
import { openScene } from '@myelin/fixtures/duties/stage'
import { levelModelFile } from '@myelin/fixtures/learning/score-samples'
import { installPackage, packageEnvironment } from '@myelin/fixtures/package/package-folder'
import { freePort, patientMs, runTool, SeededRandom, verifies } from '@myelin/testkit'

const can = 'forward-propagation'
const words = (line: string) => line.split(' ')

function table(seed: number): string {
  const random = new SeededRandom(seed)
  const lines = Array.from({ length: 120 }, () => {
    const [age, dose] = [20 + 60 * random.fraction(), random.fraction()]
    return `${age.toFixed(1)},${dose.toFixed(3)},${age / 100 + dose > 1 ? 'ill' : 'well'}`
  })
  return ['age,dose,outcome', ...lines, ''].join('\n')
}

async function train(first: Machine, others: readonly Machine[]): Promise<void> {
  for (const [at, { folder }] of [first, ...others].entries())
    writeFileSync(join(folder, 'own.csv'), table(at + 1))
  const own = '--data own.csv --home site'
  const how = '--target outcome --rounds 2 --activation square --listen /ip4/127.0.0.1/tcp/0'
  const coordinator = first.start(...words(`learn start ${how} ${own}`))
  await coordinator.line(/myelin-join-/)
  const tokens = await until(async () => {
    const printed = new Set(coordinator.lines.join(' ').match(/myelin-join-[\w-]{20,}/g))
    assert.equal(printed.size, others.length)
    return [...printed]
  })
  const joined = (site: Machine, at: number) =>
    site.ok(...words(`learn join ${tokens[at]} ${own} --save model.safetensors`))
  await Promise.all(others.map(joined))
  assert.equal(await coordinator.exit, 0, coordinator.lines.join('\n'))
}

async function nameMissingParts(at: Machine): Promise<void> {
  writeFileSync(join(at.folder, 'level.safetensors'), levelModelFile())
  const commands = {
    inference: 'model serve level.safetensors --encrypted',
    scores: 'model commit level.safetensors',
  }
  for (const [part, command] of Object.entries(commands)) {
    const { code, stderr } = await at.run(...words(command))
    assert.notEqual(code, 0)
    assert.ok(stderr.includes(`run: myelin install ${part}`), stderr)
  }
}

test('a caller with an anonymous credential gets the predictions of the plain model', {
  tags: ['slow'],
  timeout: patientMs(300_000),
}, async (t) => {
  verifies('R199', 'R200')
  await using opened = new AsyncDisposableStack()
  const folder = opened.use(mkdtempDisposableSync(join(tmpdir(), 'myelin-anonymous-'))).path
  const skip = await installPackage(folder)
  if (skip !== undefined) return t.skip(skip)
  const program = join(folder, 'node_modules/.bin/myelin')
  const environment = { ...packageEnvironment, npm_config_prefer_offline: 'true' }
  const [http, https] = [await freePort(), await freePort()]
  const serve = words(`ca serve --http 127.0.0.1:${http} --https 127.0.0.1:${https} --credentials`)

  const prepare = async ({ ann, bob: ca, last: eva }: Record<'ann' | 'bob' | 'last', Machine>) => {
    await ca.ok('ca', 'init', '--url', `http://127.0.0.1:${http}`)
    await ca.ok('ca', 'intermediate', 'europe')
    assert.match((await ca.run(...serve)).stderr, /run: myelin install credentials/)
    await nameMissingParts(ca)
    for (const part of ['credentials', 'inference']) {
      const installed = await runTool(program, ['install', part], { cwd: folder, environment })
      assert.equal(installed.code, 0, installed.stderr)
    }
    await ca.start(...serve).line(/enrolment, renewal/)
    for (const member of [ann, eva]) {
      const token = `ca token ${member.name} --at https://127.0.0.1:${https} --can ${can}`
      await member.ok('enrol', (await ca.ok(...words(token))).trim())
    }
    eva.settings['credentials.accept'] = [can]
  }
  const play = { scene: 'mesh', prepare, work: async () => {} } as const
  const { ann, bob, last: eva, all } = await openScene('mesh', [play], opened, program)
  const [, , cem, dia] = all as [Machine, Machine, Machine, Machine]

  const [hers, theirs] = await Promise.all(
    [ann, eva].map(async (member) => JSON.parse(await member.ok('credential', '--json'))),
  )
  assert.deepEqual(hers.capabilities, [can])
  assert.equal(hers.key, theirs.key)
  const audited = await bob.ok(...words('audit show --json --log .myelin-ca/audit/log.db'))
  assert.ok(audited.includes(hers.key), audited)

  await train(cem, [dia, eva])
  await eva.start(...words('model serve model.safetensors --encrypted')).line(/^serving/)
  const rows = join(ann.folder, 'rows.csv')
  writeFileSync(rows, table(9))
  const asked = await ann.ok('model', 'ask', 'eva', rows, '--anonymously')
  assert.equal(asked, await eva.ok('learn', 'predict', 'model.safetensors', rows))
  assert.ok((asked.match(/,(ill|well),\1\b/g)?.length ?? 0) > 100, asked)
  const visits = eva.log.filter((line) => line.includes('visit-admitted'))
  assert.ok(visits.length > 0 && !visits.join().includes(ann.id), eva.log.join('\n'))

  // Dia is a member of the mesh, and could ask by name. She has no credential.
  const refused = await dia.run('model', 'ask', 'eva', rows, '--anonymously')
  assert.deepEqual([refused.stdout, refused.code === 0], ['', false])
  assert.match(refused.stderr, /myelin enrol TOKEN/)
})
