// The guide up to the requirement of certificates.

import assert from 'node:assert/strict'
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { eventually } from '@myelin/testkit'
import { guideBlock } from './guide.ts'
import { type Consortium, type Member, patiently, type Running } from './member.ts'

export async function createAuthority({ lab, sites }: Consortium): Promise<void> {
  const [north, south, island] = sites
  await Promise.all(
    [...sites, lab].map(async (one) => {
      await one.follow('init').done()
      await one.restartService()
    }),
  )
  for (const [host, guest] of [
    [north, south],
    [north, island],
    [south, island],
  ] as const) {
    await host.follow('invite').done()
    host.sendToken(guest)
    await guest.follow('join').done()
  }
  await (await approved(north.follow('ca init'), south, island)).done()
  await (await approved(north.follow('ca intermediate'), south, island)).done()
  await (await approved(north.follow('ca serve'), south, island)).line(/enrolment, renewal/)
}

export async function enrolAll({ lab, sites }: Consortium): Promise<void> {
  const [north, south] = sites
  for (const one of [...sites, lab]) {
    await (await approved(north.follow('ca token', { NAME: one.name }), south)).done()
    north.sendToken(one)
    assert.match(await one.follow('enrol').done(), new RegExp(`has a certificate as .*${one.name}`))
  }
  await (await approved(north.follow('ca recover'), south)).done()
  for (const { folder } of [...sites, lab])
    appendFileSync(join(folder, 'myelin.toml'), `\n${guideBlock('toml')}`)
  await Promise.all([...sites, lab].map((one) => one.restartService()))
}

/** Even a valid token admits no agent without a certificate. */
export async function refuseStranger({ sites: [, south] }: Consortium, stranger: Member) {
  await Promise.all([stranger.follow('init').done(), south.follow('invite').done()])
  south.sendToken(stranger)
  await assert.rejects(stranger.follow('join').done(), /SESSION_CERTIFICATE/)
}

async function approved(command: Running, ...members: Member[]): Promise<Running> {
  const id = (await command.line(/myelin ca approve \w+$/)).split(' ').at(-1) ?? ''
  const approve = async (member: Member) => {
    await eventually(async () => (await member.follow('ca members').done()).includes(id), patiently)
    await member.follow('ca approve', { ID: id }).done()
  }
  await Promise.all(members.map(approve))
  return command
}
