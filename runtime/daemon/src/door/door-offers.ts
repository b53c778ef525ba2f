// Which method stands behind each call at the door, and who may make it.

import { builtInFeatures, isBuiltIn } from '@myelin/agent'
import { doorMethods } from '@myelin/door'
import type { AnyFeature, DoorCaller, DoorTerms } from '@myelin/feature'
import { sharedMethods } from '../control/own-methods.ts'

export interface DoorOffer extends DoorTerms {
  readonly method: string
  readonly caller: DoorCaller
  /** `own` is a method of the agent, and `program` one of a program's feature, which may have the name of another. */
  readonly source: 'door' | 'own' | 'built-in' | 'program'
}

export type DoorOffers = ReadonlyMap<string, DoorOffer>

const firstOffers = new WeakMap<readonly AnyFeature[], DoorOffers>()
let builtInOffers: DoorOffers | undefined
let loading: Promise<DoorOffers> | undefined

/** It returns a promise only while the declarations of the built-in features have to be loaded. */
export function findOffer(
  name: string,
  features: readonly AnyFeature[],
): DoorOffer | Promise<DoorOffer | undefined> | undefined {
  const first = offersWithoutLoading(features).get(name)
  if (first !== undefined || builtInOffers !== undefined) return first ?? builtInOffers?.get(name)
  return loadBuiltInOffers().then((offers) => offers.get(name))
}

export async function doorOffers(features = builtInFeatures): Promise<DoorOffers> {
  return new Map([...(await loadBuiltInOffers()), ...offersWithoutLoading(features)])
}

function loadBuiltInOffers(): Promise<DoorOffers> {
  loading ??= Promise.all(builtInFeatures.map((one) => one.control?.())).then((controls) => {
    builtInOffers = new Map(controls.flatMap((one) => offersOf(one?.methods ?? {}, 'built-in')))
    return builtInOffers
  })
  return loading
}

function offersWithoutLoading(features: readonly AnyFeature[]): DoorOffers {
  const known = firstOffers.get(features)
  if (known !== undefined) return known
  const ofPrograms = features.filter((one) => !isBuiltIn(one)).flatMap(offersOfProgram)
  const own = offersOf(sharedMethods, 'own')
  const offers = new Map([...offersOf(doorMethods, 'door'), ...ofPrograms, ...own])
  firstOffers.set(features, offers)
  return offers
}

function offersOfProgram({ doorCalls = {}, doorNames = [] }: AnyFeature): [string, DoorOffer][] {
  const terms = Object.entries(doorCalls).map(([method, caller]) => [
    method,
    { caller, namesPeers: doorNames.includes(method) },
  ])
  return offersOf(Object.fromEntries(terms), 'program')
}

function offersOf(
  methods: Readonly<Record<string, DoorTerms>>,
  source: DoorOffer['source'],
): [string, DoorOffer][] {
  return Object.entries(methods).flatMap(([method, { caller, namesPeers, passesOn }]) =>
    caller === undefined
      ? []
      : [[method.replace(/^door\//, ''), { method, caller, namesPeers, passesOn, source }]],
  )
}
