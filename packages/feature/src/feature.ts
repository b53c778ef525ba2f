// A feature is a declaration, and what its `open` returns. The agent runs a list of them, all in one way:
//
//   attach   for every agent, before it listens; adds members and transports, and loads nothing
//   open     when the feature is configured, has stored state, gets a message or is first used
//   close    with the agent, in the reverse order

import type { AgentCalls, Command, CommandHost, MethodTypes, OptionSpec } from '@myelin/command'
import type { Standing } from '@myelin/guard'
import type { AgentId } from '@myelin/identity'
import type { RelayOffer } from '@myelin/overlay'
import type { DatagramTransport, StreamTransport } from '@myelin/transport'
import type { MessageType } from '@myelin/wire'
import type { CallBasics, DoorCaller, FeatureControl } from './control/methods.ts'
import type { DashboardPart, DashboardViewPart } from './dashboard.ts'
import type { DoorOperation } from './door-operations.ts'
import type { AllDuties, FeatureDuties, HealthLine } from './duties.ts'
import type { FeatureHost } from './host.ts'
import type { RunningMesh } from './mesh.ts'
import type { Group, GroupMembers, Relation, ValueOf } from './settings/schema.ts'
import type { FeatureStore, Restoring } from './stores.ts'

type None = Record<never, never>

/** The further types of a feature. Leave out those that it does not have. */
export interface FeatureShape {
  /** What `attach` returns. */
  readonly attached?: Attachment
  /** The members that an own agent and an attached one both have, with types that fit both. */
  readonly common?: object
  /** The type of `attached.network` for programs, if it depends on that of their agent. */
  readonly generic?: GenericNetwork
  /** Its control methods, each with `params` and `result`. */
  readonly methods?: object
  /** What it needs as `host.core`. */
  readonly core?: object
  /** What its commands need as `host`. */
  readonly commandHost?: object
  /** What `serve` needs of the daemon, and what it returns. */
  readonly daemon?: object
  readonly service?: AsyncDisposable
}

/**
 * A type with two parameters, for a feature that creates agents. Extend it with a `network` that uses
 * `this['agent']` and `this['settings']`; the agent fills in its own type and that of its settings.
 */
export interface GenericNetwork {
  readonly agent: unknown
  readonly settings: unknown
  readonly network: object
}

export type ShapePart<
  Shape,
  Key extends keyof FeatureShape,
  Default = None,
> = Key extends keyof Shape ? Shape[Key] : Default

/** What a feature adds to every agent, whether it is open or not. */
export interface Attachment {
  /** They become members of the agent. */
  readonly members?: object
  /** They become members of `agent.network`. */
  readonly network?: object
  /** They become members of `agent.topics`. @internal */
  readonly topics?: object
  /** They become members of an `AgentFabric` around the agent. */
  readonly adapter?: object
  /** Asked after the transports of the agent itself. An agent with `isolation` gets none. */
  readonly transports?: readonly StreamTransport[]
  /** Binds the agent's UDP sockets in place of `core.datagramTransport`, to share them. @internal */
  readonly datagramTransport?: DatagramTransport
  /** Returns the agent's mesh. The other features build on it, so its feature opens first and closes last. @internal */
  mesh?(): RunningMesh | undefined
  /** Asked while the feature is not open, for what runs in a process of its own. */
  health?(): Promise<readonly HealthLine[]>
  /** Deletes what the attachment has stored of a removed peer, whether the feature is open or not. @internal */
  forgetPeer?(peer: AgentId): Promise<void>
  /** Admits a peer that nothing else supports. */
  vouch?(peer: AgentId): Pick<Standing, 'by' | 'roles'> | undefined
  /**
   * The neighbour to which a tunnel goes next, other than `refusers`. `from` has brought it, unless it
   * begins here. `none` refuses it, and undefined leaves the choice to the mesh.
   */
  route?(to: AgentId, from?: AgentId, refusers?: ReadonlySet<AgentId>): AgentId | 'none' | undefined
  /** For an agent with `isolation`: its only transport, and the address on which it listens. */
  readonly isolated?: { readonly transport: StreamTransport; readonly address: string } | undefined
  /** What the agent tells a mesh that it does for other members. */
  readonly offers?: Partial<Omit<RelayOffer, 'run'>>
  /** Whether others must not be told that the agent talks with this peer. */
  hides?(peer: AgentId): boolean
  /** Whether a text is meant as a name that contains the key of its agent. The feature resolves it, by `fabric.findBy`. */
  isKeyName?(text: string): boolean
  /** Called after the sessions have closed, because they may run over its transports. */
  close?(): unknown
}

/** The place of a feature in one agent. */
export interface FeatureSlot<Running, Attached = None> {
  /** Undefined until the feature is open. */
  readonly running: Running | undefined
  /** What its `attach` has returned. */
  readonly attached: Attached
  /** Opens the feature, once. After a failure, the next call tries again. */
  open(): Promise<Running>
  /** The same, unless it is closed and has no stored state. */
  openIfUsed(): Promise<Running | undefined>
}

/** The host, and the way to the features that this one needs. */
export interface HostOf<Settings extends GroupMembers, Shape>
  extends FeatureHost<ValueOf<Group<Settings>>, ShapePart<Shape, 'core'>> {
  /** The slot of a feature that is listed in `needs`. */
  use<Running extends object, Other extends GroupMembers, Its extends FeatureShape>(
    feature: Feature<Running, Other, Its>,
  ): SlotOf<Running, Its>
}

export type SlotOf<Running, Shape> = FeatureSlot<Running, ShapePart<Shape, 'attached'>> & {
  /** What its `serve` has returned. Undefined unless the agent runs as a daemon. */
  readonly service: ShapePart<Shape, 'service', never> | undefined
}

/** What the control methods of a feature get with each call. */
export interface FeatureCall<Running, Settings extends GroupMembers = None, Shape = None>
  extends CallBasics {
  readonly host: HostOf<Settings, Shape>
  readonly slot: SlotOf<Running, Shape>
  /** What `serve` has returned. Undefined unless the agent runs as a daemon. */
  readonly service: ShapePart<Shape, 'service', never> | undefined
}

type MethodsOf<Shape> = Extract<
  ShapePart<Shape, 'methods'>,
  MethodTypes<ShapePart<Shape, 'methods'>>
>

type DeclaredType = MessageType<never> | MessageType

/** A type whose codec only agents load, because every run of the command loads the declaration. */
interface LazyType {
  readonly name: string
  load(): Promise<DeclaredType>
}

interface CompletedNames<Methods extends MethodTypes<Methods>> {
  /** Of the operands and options that take such a name: `GROUP`. */
  readonly placeholder: string
  names(agent: AgentCalls<Methods>): Promise<readonly string[]>
}

export interface Feature<
  Running extends object = object,
  Settings extends GroupMembers = None,
  Shape extends FeatureShape = None,
> {
  /** Lowercase letters, digits and dashes. Logs and reports use it. */
  readonly name: string
  /** The `kind` under which `trust remove` lists the feature if it cannot be read. The default is its name. */
  readonly partKind?: string
  /** Features that the agent runs before this one. */
  readonly needs?: readonly AnyFeature[]
  /** Groups of settings, by their names in the configuration. */
  readonly settings?: Settings
  /** Variables with the prefix `MYELIN_` that its commands read, and that are no settings. */
  readonly variables?: readonly string[]
  /** Conditions between several of its settings. */
  readonly relations?: readonly Relation<ValueOf<Group<Settings>>>[]
  /** Returns the settings that differ for an agent that lives for one command, and so accepts no connections. */
  forOneCall?(settings: ValueOf<Group<Settings>>): Partial<ValueOf<Group<Settings>>>
  /** Settings that its commands have stored in a home, by their paths. With `--mesh` they replace the defaults. */
  storedSettings?(
    home: string,
    place: { userFolder(): string },
  ): Promise<Readonly<Record<string, string | readonly string[]>>>
  /** Options of the commands that start an agent, such as `myelin up`. Each stands for one of its settings. */
  readonly daemonOptions?: Readonly<Record<string, OptionSpec & { readonly setting: string }>>
  /** The agent registers them, and a message of one opens the feature. A name stands for bytes. */
  readonly messageTypes?: readonly (string | DeclaredType | LazyType)[]
  /** Types that the feature registers by itself. Like the others, programs at the door cannot use them. */
  readonly reservedTypes?: readonly string[]
  /** Loads its pure protocol, which the linter tries in memory. */
  protocol?(): Promise<object>
  readonly stores?: readonly FeatureStore[]
  /** What others lose if it ends here, as a sentence. `myelin end` says it before it acts. */
  readonly endWarning?: string
  /** Makes a restored home safe to use. Returns what its owner still has to do, in sentences. */
  restore?(restoring: Restoring): Promise<readonly string[]> | readonly string[]
  /**
   * Converts the stores of a built-in feature in a home of the earlier version `found`, before `attach`. If it throws
   * or is interrupted, the next start calls it again, and the feature opens meanwhile.
   * @internal
   */
  migrate?(host: HostOf<Settings, Shape>, found: number): Promise<void>
  /** If so, `createAgent` opens the feature, and fails if that does. */
  isConfigured?(host: HostOf<Settings, Shape>): boolean
  attach?(
    host: HostOf<Settings, Shape>,
    slot: Omit<FeatureSlot<Running>, 'attached'>,
  ): ShapePart<Shape, 'attached', Attachment> | Promise<ShapePart<Shape, 'attached', Attachment>>
  /**
   * Returns the running feature. If it throws, it has to close what it has opened. A feature without
   * `messageTypes`, `stores` and `isConfigured`, such as one that only has commands, may leave it out.
   */
  open?(
    host: HostOf<Settings, Shape>,
    attached: ShapePart<Shape, 'attached'>,
  ): (Running & AllDuties) | Promise<Running & AllDuties>
  /** Starts what runs only in a daemon. It is disposed before the agent closes. */
  serve?(parts: {
    readonly host: HostOf<Settings, Shape>
    readonly slot: SlotOf<Running, Shape>
    readonly daemon: ShapePart<Shape, 'daemon'>
  }): Promise<ShapePart<Shape, 'service', AsyncDisposable>>
  /** Loads its methods. */
  control?(): Promise<FeatureControl<MethodsOf<Shape>, FeatureCall<Running, Settings, Shape>>>
  /** Those of the methods that programs may call. Commands may call all. */
  readonly doorCalls?: { readonly [Method in keyof ShapePart<Shape, 'methods'>]?: DoorCaller }
  /** Those whose results name peers, as `agent` and `name`. The door corrects names that could mislead. */
  readonly doorNames?: readonly (keyof ShapePart<Shape, 'methods'>)[]
  /** Binary operations at the door. */
  readonly doorOperations?: readonly DoorOperation<Running>[]
  /** Commands of `myelin` by name, and a summary for each first word that several share. */
  readonly commands?: Readonly<
    Record<string, () => Promise<Command<ShapePart<Shape, 'commandHost', CommandHost>>>>
  >
  /** Checks for `myelin doctor` that need no agent, each with its subject in one or two words. */
  examine?(
    host: ShapePart<Shape, 'commandHost', CommandHost>,
    environment: Readonly<Record<string, string | undefined>>,
    /** The home, if its agent is not running, and so gives no health report. */
    stoppedHome?: string,
  ): Promise<readonly (HealthLine & { readonly about: string })[]>
  readonly commandGroups?: Readonly<Record<string, string>>
  /** Names that shells complete, by the word after `myelin completion` that prints them. */
  readonly completions?: Readonly<Record<string, CompletedNames<MethodsOf<Shape>>>>
  readonly dashboard?: DashboardPart<Running>
  /** Shown in place of the tables. It is for the built-in features, and can change with any version. */
  readonly dashboardView?: DashboardViewPart<
    Running,
    HostOf<Settings, Shape>,
    ShapePart<Shape, 'service', never>
  >
}

// biome-ignore lint/suspicious/noExplicitAny: a list holds features of all types.
export type AnyFeature = Feature<any, any, any>

/** Derives the types of a feature from its declaration. Unlike `Feature`, it lets a small one leave out duties. */
export function defineFeature<Running extends object, const Settings extends GroupMembers = None>(
  feature: Omit<Feature<Running, Settings>, 'open'> & {
    open?(
      host: HostOf<Settings, None>,
    ): (Running & FeatureDuties) | Promise<Running & FeatureDuties>
  },
): Feature<Running, Settings> {
  return feature as Feature<Running, Settings>
}
