// Anonymous credentials in the suite of duties (spec/duties.md). Ann and bob visit dia.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { issuingAuthority } from '@myelin/fixtures/certificates/issuing-authority'
import { damage, type Machine, type Scene, type Use, until } from '@myelin/fixtures/duties'

const can = 'forward-propagation'
const visits = 'features/credentials/test/visits.e2e.test.ts'
let served: Awaited<ReturnType<typeof issuingAuthority>>

async function prepare({ all, opened }: Scene): Promise<void> {
  served = opened.use(await issuingAuthority())
  const [ann, bob, , dia] = all as [Machine, Machine, Machine, Machine]
  // The other features of the scene use echo, also with dark domains, which have no capabilities.
  const policyFile = join(dia.folder, 'policy.toml')
  writeFileSync(policyFile, `[requires]\nping = ["${can}"]\n`)
  Object.assign(dia.settings, { 'credentials.accept': [can], 'access.policyFile': policyFile })
  for (const { settings } of all) settings['onion.hops'] = 2
  await Promise.all(
    [ann, bob, dia].map(async (at) => at.ok('enrol', await served.token(at.name, [can]))),
  )
}

async function work(at: Machine, word: string, { all }: Scene): Promise<void> {
  // The credential that replaces a damaged one would wait for minutes.
  if (word === 'mended') await at.ok('credential')
  const to = all[3]?.id ?? ''
  const answer = await at.ok('request', to, 'ping', '--anonymously', '--show', can, '--json')
  assert.equal(JSON.parse(answer).from, to)
}

export const uses: readonly Use[] = [
  {
    title: 'Anonymous credentials',
    feature: 'credentials',
    play: {
      scene: 'mesh',
      prepare,
      begin: ({ ann, bob }) =>
        Promise.all([ann, bob].map((at) => until(() => at.call('credential-fetch', {})))),
      work,
    },
    duties: {
      restart: { says: 'Keeps its credential. Visits end.' },
      second: {
        says: 'Commands use the running agent.',
        command: ['credential'],
        prints: /capabilities +forward-propagation\nkey +[0-9a-f]{192}/,
      },
      health: {
        says: 'Shows that there is no credential for today, or that the authority gives none.',
        check: 'credential',
        cause: async ({ ann }) => {
          await served.stop()
          await damage(join(ann.home, 'credentials.json'))
          return () => served.restart()
        },
      },
      backup: { says: 'Saves the credential.' },
      restore: { says: 'Fetches the credential of the new day by itself.', outcome: 'goes on' },
      members: {
        says: 'The authority decides. A revoked member gets no further credential.',
        shownBy: {
          path: visits,
          title: 'the next day is fetched in advance, and a revoked member ends with its day',
        },
      },
      removal: {
        says: 'An agent that takes visits lists them, because it cannot recognise the peer in one.',
        shownBy: { path: visits, title: 'a visitor gets exactly what it shows' },
      },
      end: {
        says: 'Deletes the credential, and fetches no more. Refuses while `credentials.accept` is set.',
      },
    },
  },
]
