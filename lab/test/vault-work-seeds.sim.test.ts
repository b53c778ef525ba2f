// Histories of owners that remove each other while they clean. Few seeds have them.

import { test } from 'node:test'
import { vaultWorkScenario } from '../sim/vault-work.ts'

const histories = {
  1032: 'a cleaned deletion outlives the one that has replaced it',
  1067: 'a recovery meets a change whose key no member has',
  1306: 'a removed owner brings its own checkpoint',
  1442: 'an accepted checkpoint has built on changes that two permits drop',
  1481: 'an accepted checkpoint has built on a change whose key no member has',
  2381: 'an owner cleans while a checkpoint is disputed',
}

for (const [seed, what] of Object.entries(histories))
  test(`no confirmed write is lost when ${what}`, async () => {
    await vaultWorkScenario.run(Number(seed))
  })
