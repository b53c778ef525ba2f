// The view "Site" of the dashboard, and the programs that wait under "Needs you". An action names the digest
// of the source that the page has shown.

import {
  type DashboardView,
  parameterFault,
  plainReason,
  type ViewAction,
  type ViewCard,
  type ViewFact,
  type ViewPage,
  type ViewRequest,
  type ViewRow,
} from '@myelin/feature'
import { type ProgramId, programDigest, programName } from './program.ts'
import { listingsOf, type TitledListing } from './program-listings.ts'
import type { Site } from './site.ts'
import { type ListedProgram, listed, statusOf } from './site-status.ts'
import type { PastExperiment } from './site-store.ts'
import { endText, spendingText, stateText, termFacts } from './site-words.ts'

const tones = { waiting: 'warning', approved: 'good', rejected: 'quiet' } as const
/** A card with longer listings links to them, and has no button to approve. */
const cardListingsLengthMax = 24_000
const rights =
  'There is no sandbox. The program can read, change and send everything that the user of this agent can.'

export function siteView(site: Site): DashboardView {
  return {
    isUsed: async () => (await site.store.site()) !== undefined,
    page: async ({ path, nameOf }) => {
      if ((await site.store.site()) === undefined) return undefined
      if (path.length === 0) return await sitePage(site, nameOf)
      const all = await site.store.programs()
      const at = all.findIndex(({ name, digest }) => [name, digest].join('/') === path.join('/'))
      const [stored, one] = [all[at], listed(site, all)[at]]
      if (stored === undefined || one === undefined) return undefined
      return {
        title: one.name,
        parents: [{ label: 'Site', to: {} }],
        actions: actionsOf(one),
        blocks: [
          { id: 'facts', kind: 'facts', facts: factsOf(one, nameOf) },
          ...listingsOf(stored, all).map((listing, at) => ({ ...listing, id: `listing-${at}` })),
        ],
      }
    },
    needs: async ({ nameOf }) => {
      const all = await site.store.programs()
      const cards = listed(site, all).flatMap((one, at) =>
        one.state === 'waiting' && one.isOffered
          ? cardOf(one, listingsOf(all[at]!, all), nameOf)
          : [],
      )
      return { cards, checks: ['programs'] }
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

function cardOf(
  one: ListedProgram,
  listings: readonly TitledListing[],
  nameOf: ViewRequest['nameOf'],
): ViewCard {
  const isShown = JSON.stringify(listings).length <= cardListingsLengthMax
  return {
    key: `${one.name}/${one.digest}`,
    kind: one.isChanged ? 'Changed program' : 'New program',
    tone: 'warning',
    title: [isShown ? 'Run ' : 'Read ', linkTo(one), isShown ? ' on your data?' : ' to approve it'],
    atMs: one.atMs,
    listings: isShown ? listings : [],
    context: factsOf(one, nameOf),
    actions: actionsOf(one).filter(({ name }) => isShown || name !== 'approve'),
  }
}

async function sitePage(site: Site, nameOf: ViewRequest['nameOf']): Promise<ViewPage> {
  const status = await statusOf(site)
  const facts = [
    ...status.problems.map((problem) => ['Problem', plainReason(problem, nameOf)] as const),
    ...termFacts(status).map(
      ([label, value]) =>
        [
          label.replace(/^./, (first) => first.toUpperCase()),
          label === 'fellow' ? plainReason(value, nameOf) : value,
        ] as const,
    ),
    ...status.coordinators.map(({ agent, isConnected, problem }) => {
      const why = problem === undefined ? '' : `: ${plainReason(problem, nameOf)}`
      return [
        'Coordinator',
        `${nameOf(agent)}, ${isConnected ? 'connected' : `away${why}`}`,
      ] as const
    }),
    ['Output of programs', { text: status.output, isCode: true, copy: status.output }] as const,
  ]
  const experiments = status.experiments.map((one, at) => ({
    key: `${at}`,
    cells: [linkTo(one), nameOf(one.from), plainReason(stateText(one), nameOf)],
  }))
  const programs = status.programs.map((one) => ({
    key: `${one.name}/${one.digest}`,
    cells: [
      linkTo(one),
      one.digest.slice(0, 16),
      isWithdrawn(one)
        ? ({ badge: 'not on offer', tone: 'quiet' } as const)
        : { badge: one.state, tone: tones[one.state] },
    ],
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
        id: 'past',
        kind: 'table',
        title: 'Past experiments',
        columns: ['Program', 'Coordinator', 'Started', 'This site', 'Privacy spent'],
        rows: (status.past ?? []).map((one) => pastRow(one, nameOf)),
        empty: 'No experiment has run here.',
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

function pastRow(one: PastExperiment, nameOf: ViewRequest['nameOf']): ViewRow {
  const { from, startedMs, end } = one
  const tone = end?.state === 'finished' ? 'good' : end?.state === 'stopped' ? 'quiet' : 'bad'
  const outcome = { text: plainReason(endText(one), nameOf), tone } as const
  return {
    key: String(startedMs),
    cells: [linkTo(one), nameOf(from), { atMs: startedMs }, outcome, spendingText(one)],
  }
}

function isWithdrawn({ state, isOffered }: ListedProgram): boolean {
  return state === 'waiting' && !isOffered
}

function linkTo({ name, digest }: ProgramId) {
  return { text: name, to: { path: [name, digest] } }
}

function factsOf(one: ListedProgram, nameOf: ViewRequest['nameOf']): ViewFact[] {
  return [
    ['State', isWithdrawn(one) ? 'waiting, but no experiment on offer needs it' : one.state],
    ['Rights', { text: rights, tone: 'warning' }],
    ['Version', one.isChanged ? 'changed: you have approved another one' : 'new'],
    ['From', one.from === undefined ? 'this machine' : nameOf(one.from)],
    ['SHA-256', { text: one.digest, isCode: true, copy: one.digest }],
  ]
}

function actionsOf({ name, digest, state }: ListedProgram): ViewAction[] {
  const shared = { given: { name, digest }, about: name }
  const confirm = 'Run it with the rights of this agent'
  return [
    ...(state === 'approved'
      ? []
      : [{ ...shared, name: 'approve', label: 'Approve', kind: 'primary', confirm } as const]),
    ...(state === 'rejected'
      ? []
      : [{ ...shared, name: 'reject', label: 'Reject', kind: 'destructive' } as const]),
  ]
}
