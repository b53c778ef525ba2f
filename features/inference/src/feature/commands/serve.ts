// myelin model serve: has the agent answer encrypted queries, for as long as the command runs.

import {
  type AgentChoice,
  CliError,
  type Command,
  type CommandHost,
  type DefineCommand,
  defineCommand,
  readInputFile,
  type ServiceHost,
  usageError,
} from '@myelin/command'
import type { AnyFeature } from '@myelin/feature'
import type { TableModel } from '@myelin/learning/tables'
import type { InferenceMethods, Served } from '../control.ts'
import type { Serving } from '../serving.ts'

export type InferenceHost = CommandHost &
  ServiceHost<{ readonly features: { open(feature: AnyFeature): Promise<unknown> } }>

const define: DefineCommand<InferenceHost> = defineCommand

/** An agent that runs inside the command opens `feature`. */
export const modelServe = (feature: AnyFeature): Command<InferenceHost> =>
  define({
    name: 'model serve',
    isService: true,
    runsAgent: true,
    summary: 'Compute a model for peers, on rows that stay encrypted.',
    details: [
      'The model is linear, or was trained with --activation square. Peers need the capability forward-propagation, and use "myelin model ask". They get the columns with their means and categories, and can work out the weights from the answers.',
      'If the agent is not running, it runs inside this command. It needs "myelin install inference".',
    ],
    options: {
      encrypted: { kind: 'flag', describes: 'Take only encrypted rows. This is required.' },
    },
    operands: { file: { describes: 'The .safetensors file of a training on tables.' } },
    examples: ['myelin model serve model.safetensors --encrypted'],
    run: async (context) => {
      const { operands, options, host, output, signal } = context
      if (!options.encrypted)
        throw usageError('models are served only on encrypted rows; add --encrypted')
      const { tableModelFromFile } = await import('@myelin/learning/tables')
      const file = readInputFile(operands.file)
      const model = tableModelFromFile(file)
      if (!model.ok)
        throw new CliError('CLI_INPUT', `cannot use ${operands.file} as the model: ${model.fault}`)
        // A model that is refused starts no agent.
      ;(await import('../../ckks/circuit.ts')).circuitOf(model.value)
      const announce = ({ model: id, normMax }: Served) => {
        output.note(disclosureOf(model.value))
        output.record(
          { event: 'serving', model: id, normMax },
          () =>
            `serving ${operands.file} encrypted, for rows within ${normMax} standard deviations`,
        )
      }
      await using daemon = await host
        .openDaemon<InferenceMethods>(options as typeof options & AgentChoice)
        .catch((error: unknown) => {
          if (!['NODE_DAEMON_ABSENT', 'CLI_HOME'].includes(Object(error).code)) throw error
          return undefined
        })
      if (daemon) {
        const params = { file: Buffer.from(file).toString('base64url') }
        try {
          for await (const served of await daemon.follow('inference-serve', params, signal))
            announce(served)
          throw new CliError('CLI_HOME', 'the agent has stopped; run this again')
        } catch (error) {
          if (!signal.aborted) throw error
        }
        return 0
      }
      // A missing package starts no agent. One that runs already may have another installation.
      await (await import('../../ckks/scheme.ts')).importSeal()
      await host.runService(context, async ({ features }) => {
        const served = await ((await features.open(feature)) as Serving).serve(file)
        announce(served.description)
        return served
      })
      return 0
    },
  })

function disclosureOf({ privacy }: TableModel): string {
  const open = 'callers get the means and categories of the columns, and can work out the weights'
  return privacy === undefined
    ? `${open}; this model has no privacy budget, so both can reveal rows of its training`
    : `${open}; the budget of the training (ε = ${privacy.epsilon}) covers both, and queries cost none of it`
}
