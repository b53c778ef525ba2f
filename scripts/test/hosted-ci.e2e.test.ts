import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { test } from 'node:test'
import { runTool, skipWithoutTool } from '@myelin/testkit'
import { parse } from 'yaml'
import {
  browsers,
  fromCondaForge,
  fromDebian,
  fromNpm,
  toBuild,
  wheels,
} from '../programs/catalogue.ts'

test('actionlint accepts the workflows for GitHub', {
  skip: skipWithoutTool('actionlint'),
}, async () => {
  const files = globSync('.github/workflows/*.yml')
  assert.ok(files.length > 0)
  const { code, stdout, stderr } = await runTool('actionlint', files)
  assert.equal(code, 0, stdout + stderr)
})

const nightly = readFileSync('.github/workflows/nightly.yml', 'utf8')

test('one schedule of the nightly workflow starts the weekly run, and the other the release run', () => {
  const { on, jobs } = parse(nightly)
  const [daily, weekly] = on.schedule.map(({ cron }: { cron: string }) => cron)
  assert.match(`${daily}, ${weekly}`, /^\d+ \d+ \* \* \*, \d+ \d+ \* \* \d$/)
  const { run } = jobs.long.steps.find(({ run = '' }) => run.startsWith('.ci/long'))
  assert.ok(run.includes(`github.event.schedule == '${weekly}'`) && run.includes('--weekly'), run)
})

/** The programs that a line of the workflow brings. */
const fromWorkflow: Readonly<Record<string, readonly string[]>> = {
  'image: python:3.14-trixie': ['cc', 'curl', 'git', 'make', 'python3', 'sha256sum', 'timeout'],
  'actions/setup-go': ['go'],
  'openjdk-25-jdk-headless': ['java'],
}

test('the nightly job installs each program without which a test would be skipped', () => {
  const installed = new Set([
    ...Object.entries(fromWorkflow).flatMap(([line, names]) =>
      nightly.includes(line) ? names : [],
    ),
    ...[fromDebian, browsers, fromCondaForge, fromNpm, toBuild]
      .flat()
      .map(({ program }) => program),
    ...(wheels.some((wheel) => wheel.package === 'spdx-tools') ? ['pyspdxtools'] : []),
  ])
  const sources = globSync([
    '{apps,features,integrations,runtime,packages,sdks}/*/test/**/*.ts',
    '{examples,lab/examples,lab/fixtures,lab/specs,lab/test,scripts/test}/**/*.ts',
  ])
  const asked = sources.flatMap(
    (path) => readFileSync(path, 'utf8').match(/(?<=skipWithoutTool\(')[\w-]+/g) ?? [],
  )
  assert.ok(asked.includes('docker'))
  assert.deepEqual([...new Set(asked).difference(installed)], [])
})
