// The view "Site" of the dashboard, and the programs that wait under "Needs you". An action names the digest
// of the source that the page has shown.

import type { DashboardView, ViewAction, ViewCard, ViewPage, ViewRequest } from '@myelin/feature'
import { parameterFault } from '@myelin/feature'
import { type ProgramId, programDigest, programName, sourceLines } from './program.ts'
import type { Site } from './site.ts'
import { type ListedProgram, listed, statusOf } from './site-status.ts'
import { stateText, termFacts } from './site-words.ts'

const tones = { waiting: 'warning', approved: 'good', rejected: 'quiet' } as const
/** A card with a longer source links to it, and has no button to approve. */
const cardSourceLengthMax = 8_000

export function siteView(site: Site): DashboardView {
  return {
    isUsed: async () => (await site.store.site()) !== undefined,
    page: async ({ path, nameOf }) => {
      if ((await site.store.site()) === undefined) return undefined
      if (path.length === 0) return await sitePage(site, nameOf)
      const all = await site.store.programs()
      const at = all.findIndex(({ name, digest }) => [name, digest].join('/') === path.join('/'))
      const [stored, one] = [all[at], listed(all)[at]]
      if (stored === undefined || one === undefined) return undefined
      return {
        title: one.name,
        parents: [{ label: 'Site', to: {} }],
        actions: actionsOf(one),
        blocks: [
          { id: 'facts', kind: 'facts', facts: factsOf(one, nameOf) },
          {
            id: 'source',
            kind: 'text',
            title: 'Source',
            text: sourceLines(stored.program).join('\n'),
          },
        ],
      }
    },
    needs: async ({ nameOf }) => {
      const all = await site.store.programs()
      const cards = listed(all).flatMap((one, at) =>
        one.state === 'waiting'
          ? cardOf(one, sourceLines(all[at]!.program).join('\n'), nameOf)
          : [],
      )
      return { cards }
    },
    act: async (action, { name, digest }) => {
      const state = action === 'approve' ? 'approved' : action === 'reject' ? 'rejected' : undefined
      if (state === undefined || !programName.accepts(name) || !programDigest.accepts(digest))
        throw parameterFault('there is no such action')
      await site.decide({ name, digest }, state)
      return `${name} is ${state}.`
    },
  }
}

function cardOf(one: ListedProgram, source: string, nameOf: ViewRequest['nameOf']): ViewCard {
  const isShown = source.length <= cardSourceLengthMax
  return {
    key: `${one.name}/${one.digest}`,
    kind: one.isChanged ? 'Changed program' : 'New program',
    tone: 'warning',
    title: [isShown ? 'Run ' : 'Read ', linkTo(one), isShown ? ' on your data?' : ' to approve it'],
    atMs: one.atMs,
    text: isShown ? source : undefined,
    context: factsOf(one, nameOf),
    actions: actionsOf(one).filter(({ name }) => isShown || name !== 'approve'),
  }
}

async function sitePage(site: Site, nameOf: ViewRequest['nameOf']): Promise<ViewPage> {
  const status = await statusOf(site)
  const facts = [
    ...status.problems.map((problem) => ['problem', problem] as const),
    ...termFacts(status),
    ...status.coordinators.map(
      ({ agent, isConnected }) =>
        ['coordinator', `${nameOf(agent)}, ${isConnected ? 'connected' : 'away'}`] as const,
    ),
  ]
  const experiments = status.experiments.map((one, at) => ({
    key: `${at}`,
    cells: [linkTo(one), nameOf(one.from), stateText(one)],
  }))
  const programs = status.programs.map((one) => ({
    key: `${one.name}/${one.digest}`,
    cells: [linkTo(one), one.digest.slice(0, 16), { badge: one.state, tone: tones[one.state] }],
  }))
  return {
    title: 'Site',
    blocks: [
      { id: 'terms', kind: 'facts', facts },
      {
        id: 'experiments',
        kind: 'table',
        title: 'Experiments',
        columns: ['Program', 'Coordinator', 'This site'],
        rows: experiments,
        empty: 'No experiment is on offer.',
      },
      {
        id: 'programs',
        kind: 'table',
        title: 'Programs',
        columns: ['Program', 'SHA-256', 'State'],
        rows: programs,
        empty: 'The site has no programs.',
      },
    ],
  }
}

function linkTo({ name, digest }: ProgramId) {
  return { text: name, to: { path: [name, digest] } }
}

function factsOf(one: ListedProgram, nameOf: ViewRequest['nameOf']): [string, string][] {
  return [
    ['State', one.state],
    ['Version', one.isChanged ? 'changed: you have approved another one' : 'new'],
    ['From', one.from === undefined ? 'this machine' : nameOf(one.from)],
    ['SHA-256', one.digest],
  ]
}

function actionsOf({ name, digest, state }: ListedProgram): ViewAction[] {
  const shared = { given: { name, digest }, about: name }
  const confirm = 'Run it with the rights of this agent'
  return [
    ...(state === 'approved' ? [] : [{ ...shared, name: 'approve', label: 'Approve', confirm }]),
    ...(state === 'rejected' ? [] : [{ ...shared, name: 'reject', label: 'Reject' }]),
  ]
}
