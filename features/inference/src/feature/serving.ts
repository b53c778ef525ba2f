// The model that an agent serves for a command, and what the agent asks about it.

import type { Agent } from '@myelin/fabric'
import type { AllDuties, HealthLine, RemainingParts } from '@myelin/feature'
import { tableModelFromFile } from '@myelin/learning/tables'
import { InferenceError } from '../errors.ts'
import { clientsMax } from '../limits.ts'
import { type EncryptedService, serveEncrypted } from '../server.ts'

export class Serving implements AllDuties {
  readonly #agent: Pick<Agent, 'handle' | 'peers' | 'types'>
  #service: EncryptedService | undefined

  constructor(agent: Pick<Agent, 'handle' | 'peers' | 'types'>) {
    this.#agent = agent
  }

  async serve(file: Uint8Array): Promise<Pick<EncryptedService, 'description'> & AsyncDisposable> {
    const model = tableModelFromFile(file)
    if (!model.ok)
      throw new InferenceError('INFERENCE_MODEL_UNFIT', `cannot serve the file: ${model.fault}`)
    const service = await serveEncrypted(this.#agent, model.value)
    this.#service = service
    return {
      description: service.description,
      [Symbol.asyncDispose]: async () => {
        if (this.#service === service) await this.close()
      },
    }
  }

  health(): HealthLine[] {
    if (this.#service === undefined) return []
    const figures = this.#service.counts
    const says = `serves a model encrypted, and holds the keys of ${figures.clients} of at most ${clientsMax} clients`
    if (figures.clients < clientsMax) return [{ check: 'clients', state: 'ok', says, figures }]
    return [
      { check: 'clients', state: 'warning', says, figures, mend: 'serve it at another agent, too' },
    ]
  }

  async forgetPeer(peer: string): Promise<RemainingParts> {
    this.#service?.forgetPeer(peer)
    return { remaining: [], unchecked: [] }
  }

  end(): void {
    if (this.#service === undefined) return
    throw new InferenceError(
      'INFERENCE_SERVED_ALREADY',
      'a model is served; stop "myelin model serve"',
    )
  }

  async close(): Promise<void> {
    const service = this.#service
    this.#service = undefined
    await service?.[Symbol.asyncDispose]()
  }
}
