// The list of services as a program with limits sees it: only its own types, topics and peers. Pure.

import type { Services } from '@myelin/agent'
import type { DoorRights } from '@myelin/door'
import { forbidden } from '@myelin/door'

type Params = Readonly<Record<string, unknown>>

/** A filter would reveal who serves a name, so the program must have the right to that name. */
export function servicesParams(params: Params, rights: DoorRights): Params {
  for (const name of [params.type, params.topic])
    if (typeof name === 'string' && !rights.allowsType(name)) throw forbidden(`ask for "${name}"`)
  const { peers } = rights
  if (peers === undefined) return params
  const { agents } = params
  return {
    ...params,
    agents: peers.filter((one) => !Array.isArray(agents) || agents.includes(one)),
  }
}

/** A program with limits may not list peers, so it learns of none that serves nothing for it. */
export function shownServices({ agents, unanswered }: Services, rights: DoorRights): Services {
  const allowed = (names: string[]) => names.filter((name) => rights.allowsType(name))
  const isNamed = (one: Pick<Services['agents'][number], 'agent'>) => rights.allowsPeer(one.agent)
  return {
    agents: agents
      .map((one) => ({ ...one, types: allowed(one.types), topics: allowed(one.topics) }))
      .filter((one) => one.types.length > 0 && isNamed(one)),
    unanswered: rights.isNarrowed && !rights.limitsPeers ? [] : unanswered.filter(isNamed),
  }
}
