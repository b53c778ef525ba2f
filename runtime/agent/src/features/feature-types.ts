// The types that a list of features adds to an agent, derived from their declarations.

import type { AnyFeature, Feature, FeatureShape, GenericNetwork, ShapePart } from '@myelin/feature'
import type * as builtIn from '../features.ts'

export type BuiltInFeature = (typeof builtIn)[keyof typeof builtIn]

type AllOf<Union> = (Union extends unknown ? (one: Union) => void : never) extends (
  all: infer All,
) => void
  ? All & object
  : never

type Member<Of, Key extends string> = Of extends { readonly [Name in Key]: infer Value }
  ? Value
  : object

type PartOf<Features, Key extends keyof FeatureShape> =
  Features extends Feature<infer _Running, infer _Settings, infer Shape>
    ? ShapePart<Shape, Key>
    : never

/** What all of these features have or need under one key of their shapes. */
export type PartsOf<Features, Key extends keyof FeatureShape> = AllOf<PartOf<Features, Key>>

export type MembersOf<Features> = AllOf<Member<PartOf<Features, 'attached'>, 'members'>>

export type TopicsOf<Features> = AllOf<Member<PartOf<Features, 'attached'>, 'topics'>>

/** `Own` has the types of the agent and of its settings. */
export type NetworkOf<Features, Own> = AllOf<
  Features extends Feature<infer _Running, infer _Settings, infer Shape>
    ? Shape extends { readonly generic: infer Generic extends GenericNetwork }
      ? (Generic & Own)['network']
      : Member<ShapePart<Shape, 'attached'>, 'network'>
    : never
>

export type AdapterOf<Features> = AllOf<Member<PartOf<Features, 'attached'>, 'adapter'>>

export type SettingsOf<Features extends AnyFeature> = AllOf<
  Features extends Feature<infer _Running, infer Settings, infer _Shape> ? Settings : never
>
