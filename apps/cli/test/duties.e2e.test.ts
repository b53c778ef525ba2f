// Holds every feature to its duties, between real daemons (spec/duties.md).

import { suite, test } from 'node:test'
import { openScene } from '@myelin/fixtures/duties/stage'
import { scenes } from '@myelin/fixtures/duties/use'
import { patientMs } from '@myelin/testkit'
import { findUses } from './duties/find-uses.ts'
import { type PlayedUse, Story } from './duties/story.ts'

const uses = await findUses()
const played = uses.filter((use): use is PlayedUse => use.play !== undefined)

suite('the duties of features', { concurrency: true }, () => {
  for (const name of Object.keys(scenes) as (keyof typeof scenes)[])
    test(`the scene ${name}`, { concurrency: true, timeout: patientMs(300_000) }, async (t) => {
      const cast = played.filter(({ play }) => play.scene === name && !play.skip)
      await using opened = new AsyncDisposableStack()
      const plays = cast.map(({ play }) => play)
      await new Story(t, await openScene(name, plays, opened), cast).tell()
    })
})

for (const { title, play } of played)
  if (play.skip) test(`the duties of ${title}`, { skip: play.skip })
