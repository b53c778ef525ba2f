// Members of a DAG in memory, which the test drives by hand: messages arrive in the order in which they were sent, and each
// test can look at them and leave some out.

import {
  type DagMessage,
  DagNode,
  type DagOptions,
  type DagReady,
  type DagRecord,
  encodeOwner,
  isHoldingAllowed,
  type Vertex,
} from '../../src/index.ts'
import { testKeys } from '../pbft/cluster.ts'

export interface DagPost {
  readonly from: string
  readonly to: string
  readonly message: DagMessage
}

export class TestSwarm {
  readonly ids: readonly string[]
  readonly nodes = new Map<string, DagNode>()
  readonly disks = new Map<string, DagRecord[]>()
  readonly readies: DagReady[] = []
  /** All that was sent, in order. */
  readonly posts: DagPost[] = []
  /** Whether a message arrives. */
  carries: (post: DagPost) => boolean = () => true
  readonly #options: Partial<DagOptions>
  #queue: DagPost[] = []
  #drawn = 0

  constructor(members = 4, options: Partial<DagOptions> = {}) {
    this.ids = Array.from({ length: members }, (_, place) => memberName(place))
    this.#options = options
    for (const id of this.ids) this.start(id)
  }

  get(id: string): DagNode {
    const node = this.nodes.get(id)
    if (node === undefined) throw new Error(`${id} is not there`)
    return node
  }

  /** Starts a member, or starts it again with what is on its disk. */
  start(id: string): void {
    const records = this.disks.get(id) ?? []
    this.disks.set(id, records)
    const { ids: members } = this
    const node = new DagNode({
      id,
      members,
      records,
      options: this.#options,
      name: 'test',
      rule: isHoldingAllowed,
      keys: testKeys(id),
      random: () => {
        this.#drawn += 1
        return (this.#drawn * 0.618_034) % 1
      },
    })
    this.nodes.set(id, node)
  }

  /** Claims a name for a member. */
  claim(id: string, name: string): Vertex {
    const vertex = this.get(id).propose(`name/${name}`, encodeOwner(id))
    if (typeof vertex === 'string') throw new Error(vertex)
    return vertex
  }

  /** The author of what has a name at each member. */
  owners(name: string): readonly (string | undefined)[] {
    return this.ids.map((id) => this.nodes.get(id)?.decided(`name/${name}`)?.vertex.author)
  }

  run(ticks = 20): void {
    for (let tick = 0; tick < ticks; tick += 1) {
      for (const node of this.nodes.values()) node.tick()
      this.settle()
    }
  }

  /** Lets all messages arrive, and those that follow from them. */
  settle(): void {
    for (const [id, node] of this.nodes) this.#pump(id, node)
    // The loop also reaches what is sent meanwhile.
    for (const post of this.#queue) {
      const node = this.nodes.get(post.to)
      if (node === undefined || !this.carries(post)) continue
      node.step(post.from, post.message)
      this.#pump(post.to, node)
    }
    this.#queue = []
  }

  #pump(id: string, node: DagNode): void {
    while (node.hasReady) {
      const ready = node.ready()
      this.readies.push(ready)
      this.disks.get(id)?.push(...ready.records)
      node.saved(ready)
      for (const { to, message } of [...ready.messages, ...ready.afterSave])
        for (const one of to === undefined ? this.ids : [to])
          if (one !== id) {
            this.posts.push({ from: id, to: one, message })
            this.#queue.push({ from: id, to: one, message })
          }
    }
  }
}

function memberName(place: number): string {
  return place < 26 ? String.fromCharCode(97 + place) : `m${place}`
}
