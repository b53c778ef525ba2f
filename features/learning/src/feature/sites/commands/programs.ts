// myelin site programs, show, allow, approve, reject and remove.

import { agentOptions, type Command, defineCommand, printable, usageError } from '@myelin/command'
import { idOf, programDigest, sourceLines } from '../program.ts'
import { readProgram } from '../program-files.ts'
import type { ListedProgram } from '../site-status.ts'
import { openSite, type SiteAgent } from './site-agent.ts'

const name = { describes: 'As "myelin site programs" shows it.' } as const
const someDigest = {
  describes: 'The start of its digest, if the site has several versions.',
  optional: true,
} as const

export const sitePrograms = defineCommand({
  name: 'site programs',
  summary: 'List the training programs that are approved, rejected or waiting.',
  options: agentOptions,
  examples: ['myelin site programs'],
  run: async ({ host, options, output, signal }) => {
    await using agent = await openSite(host, options)
    const { programs } = await agent.call('site-status', {}, signal)
    const rows = programs.map((one) => [one.name, stateOf(one), one.digest.slice(0, 16)])
    output.result({ programs }, () =>
      rows.length === 0
        ? ['the site has no programs; they come with experiments, or with "myelin site allow"']
        : output.table([['PROGRAM', 'STATE', 'SHA-256'], ...rows]),
    )
    return 0
  },
})

export const siteShow = defineCommand({
  name: 'site show',
  summary: 'Print the source of a training program, and its digest.',
  options: agentOptions,
  operands: { name, digest: someDigest },
  examples: ['myelin site show train.py'],
  run: async ({ host, operands, options, output, signal }) => {
    await using agent = await openSite(host, options)
    const one = await findProgram(agent, operands, signal, 'waiting')
    const program = await agent.call('site-program', { name: one.name, digest: one.digest }, signal)
    output.result({ ...one, files: program.files }, () => [
      ...sourceLines(program),
      '',
      `${stateOf(one)}, with the SHA-256 ${one.digest}`,
      ...(one.state === 'approved'
        ? []
        : [`approve it with: myelin site approve ${one.name} ${one.digest}`]),
    ])
    return 0
  },
})

export const siteAllow = defineCommand({
  name: 'site allow',
  summary: 'Approve a training program from a file or folder on this machine.',
  details: [
    'An experiment runs without a question if its program has the same name and the same bytes.',
  ],
  options: agentOptions,
  operands: { path: { describes: 'A Python file, or a folder with train.py.' } },
  examples: ['myelin site allow train.py'],
  run: async ({ host, operands, options, output, signal }) => {
    const program = await readProgram(operands.path)
    await using agent = await openSite(host, options)
    await agent.call('site-allow', { program }, signal)
    const id = idOf(program)
    output.result({ ...id, state: 'approved' }, () => [`approved ${id.name} ${id.digest}`])
    return 0
  },
})

export const siteApprove = defineCommand({
  name: 'site approve',
  summary: 'Let a training program run on your data.',
  details: [
    'The program runs with all rights of the user of the agent, so read it first with "myelin site show". The approval holds for all later experiments with the same bytes.',
  ],
  options: agentOptions,
  operands: { name, digest: { describes: 'All 64 digits, as "myelin site show" prints them.' } },
  examples: [`myelin site approve train.py ${'9f86d081'.repeat(8)}`],
  run: async ({ host, operands, options, output, signal }) => {
    // The author of a program can make two versions whose digests begin alike.
    if (!programDigest.accepts(operands.digest))
      throw usageError('give the whole digest, as "myelin site show" prints it below the source')
    await using agent = await openSite(host, options)
    const { name, digest } = await findProgram(agent, operands, signal)
    await agent.call('site-decide', { name, digest, state: 'approved' }, signal)
    output.result({ name, digest, state: 'approved' }, () => [`approved ${name} ${digest}`])
    return 0
  },
})

export const siteReject = withdrawal(
  'reject',
  'rejected',
  'Refuse a training program, also one that you have approved.',
)
export const siteRemove = withdrawal(
  'remove',
  'removed',
  'Delete a training program, so that its next experiment asks again.',
)

function withdrawal(verb: string, state: 'rejected' | 'removed', summary: string): Command {
  return defineCommand({
    name: `site ${verb}`,
    summary,
    details: ['If the program is running, it ends.'],
    options: agentOptions,
    operands: { name, digest: someDigest },
    examples: [`myelin site ${verb} train.py`],
    run: async ({ host, operands, options, output, signal }) => {
      await using agent = await openSite(host, options)
      const { name, digest } = await findProgram(agent, operands, signal)
      await agent.call('site-decide', { name, digest, state }, signal)
      output.result({ name, digest, state }, () => [`${state} ${name} ${digest}`])
      return 0
    },
  })
}

async function findProgram(
  agent: SiteAgent,
  { name, digest = '' }: { readonly name: string; readonly digest?: string | undefined },
  signal: AbortSignal,
  preferred?: ListedProgram['state'],
): Promise<ListedProgram> {
  const { programs } = await agent.call('site-status', {}, signal)
  const all = programs.filter((one) => one.name === name && one.digest.startsWith(digest))
  const best = all.filter(({ state }) => state === preferred)
  const [one, other] = best.length > 0 ? best : all
  if (one !== undefined && other === undefined) return one
  const what = `${printable(name)}${digest && ' with this digest'}`
  const fault = one ? `several versions of ${what}; add the digest` : `no ${what}`
  throw usageError(`the site has ${fault}; see: myelin site programs`)
}

function stateOf({ state, isChanged, isOffered }: ListedProgram): string {
  const offer = isOffered === false ? ', not on offer' : ''
  return state === 'waiting' ? `waiting (${isChanged ? 'changed' : 'new'})${offer}` : state
}
