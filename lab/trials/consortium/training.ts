// The guide's training of an adapter.

import assert from 'node:assert/strict'
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { guideBlock } from './guide.ts'
import type { Consortium } from './member.ts'

const program = join(import.meta.dirname, '../../../examples/consortium/train.py')
const stepsPerRound = 3

/** The question and the answer that the sites teach. */
export const [chat] = JSON.parse(guideBlock('json')) as [[{ content: string }, { content: string }]]

export async function trainAdapter({ lab, sites }: Consortium): Promise<void> {
  copyFileSync(program, join(lab.folder, 'train.py'))
  const first = lab.follow('python train.py')
  for (const site of sites) {
    mkdirSync(join(site.folder, 'data'))
    const chats = Array.from({ length: stepsPerRound }, () => chat)
    writeFileSync(join(site.folder, 'data/chats.json'), JSON.stringify(chats))
    await lab.follow('invite').done()
    lab.sendToken(site)
    await site.follow('site join').done()
  }
  await first.done()
  const training = lab.follow('learn start')
  await Promise.all(
    sites.map(async (site) => {
      await training.line(new RegExp(`${site.name} waits for its owner`))
      const shown = await site.follow('site show').done()
      await site.run(/^approve it with: (.*)$/m.exec(shown)?.[1] ?? assert.fail(shown)).done()
    }),
  )
  const output = await training.done()
  console.log(output)
  assert.match(output, /^round 3 of 3.*from 3 updates/m)
  assert.doesNotMatch(output, /CERTIFICATE|certificate-/)
  await lab.follow('learn export').done()
}
