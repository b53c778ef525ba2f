// A researcher's agent and its standing sites, each with a home and a daemon.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Machine } from '@myelin/fixtures/duties/machine'
import {
  firstModel,
  pythonVariables,
  sampleProgram,
  weightIn,
  writeSiteData,
} from '@myelin/fixtures/learning/site-samples'
import { freePort } from '@myelin/testkit'

export const dataOf = (site: Machine, name = ''): string => join(site.folder, 'data', name)

export async function federation(
  means: Readonly<Record<string, number>>,
  terms: readonly string[] = [],
  variables: Readonly<Record<string, string>> = {},
  prepare: (machine: Machine) => Promise<void> = async () => {},
) {
  await using opened = new AsyncDisposableStack()
  const root = mkdtempSync(join(tmpdir(), 'myelin-sites-'))
  opened.defer(() => rmSync(root, { recursive: true, force: true }))
  const lab = opened.use(new Machine(root, 'lab'))
  await lab.ok('init', '--name', 'lab', '--listen', `/ip4/127.0.0.1/tcp/${await freePort()}`)
  await prepare(lab)
  await lab.up()
  writeFileSync(join(lab.folder, 'first.safetensors'), firstModel)
  const write = (at: Machine, rate: number) =>
    writeFileSync(join(at.folder, 'train.py'), sampleProgram(rate))
  write(lab, 0.5)
  const sites: Machine[] = []
  for (const [name, mean] of Object.entries(means)) {
    const site = opened.use(new Machine(root, name))
    writeSiteData(dataOf(site), mean)
    write(site, 0.5)
    site.environment = variables
    await site.ok('init', '--name', name, '--listen', '/ip4/127.0.0.1/tcp/0')
    await prepare(site)
    site.environment = { ...variables, ...pythonVariables }
    const { token } = await lab.call('invite', { roles: ['worker'] })
    await site.ok('site', 'join', token, '--data', 'data', ...terms)
    // The agent of a service has none of the variables of the command.
    site.environment = variables
    await site.up()
    sites.push(site)
  }
  const words = (home: string, ...more: string[]) => [
    ...`learn start --model first.safetensors --program train.py --rounds 3 --home ${home}`.split(
      ' ',
    ),
    ...['--sites', Object.keys(means).join(), ...more],
  ]
  const kept = opened.move()
  return {
    lab,
    sites: sites as [Machine, Machine, Machine],
    write,
    words,
    async weightOf(home: string): Promise<number> {
      await lab.ok('learn', 'export', `${home}.safetensors`, '--home', home)
      return weightIn(join(lab.folder, `${home}.safetensors`))
    },
    [Symbol.asyncDispose]: () => kept.disposeAsync(),
  }
}

export async function trustedBy(site: Machine): Promise<string[]> {
  return (await site.call('trust-list', {})).entries.map(({ agent }) => agent)
}
