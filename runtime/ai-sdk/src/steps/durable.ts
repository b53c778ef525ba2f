// Makes the model calls and tool calls of the AI SDK steps of a job.

import type { RunningJob } from '@myelin/jobs'
import {
  gateway,
  type LanguageModel,
  type PrepareStepFunction,
  type ToolSet,
  wrapLanguageModel,
} from 'ai'
import { modelSteps } from './model-steps.ts'
import { toolSteps } from './tool-steps.ts'

/** The settings that `durable` reads. It passes all others on. */
interface CallSettings {
  readonly tools?: ToolSet | undefined
  readonly prepareStep?: PrepareStepFunction<ToolSet> | undefined
  readonly prepareCall?:
    | ((call: CallSettings) => CallSettings | PromiseLike<CallSettings>)
    | undefined
  readonly maxRetries?: number | undefined
  readonly abortSignal?: AbortSignal | undefined
}

/** How often each run of a handler has used each name. */
const namesOfRuns = new WeakMap<RunningJob, Map<string, number>>()

/**
 * Returns the settings of `streamText`, `generateText` or a `ToolLoopAgent` with each model call and each tool call as
 * a step of the job, so that a later attempt repeats none that has finished. They also end when the job is cancelled.
 *
 * A call of the model fails after its five attempts, or at once if its provider calls the error final.
 *
 * @example
 * const { text } = await generateText(durable(job, { model, tools, prompt: job.input }))
 */
export function durable<const Settings extends { readonly model: LanguageModel }>(
  job: RunningJob,
  settings: Settings,
): Settings & { readonly abortSignal: AbortSignal } {
  const { prepareCall, abortSignal } = settings as CallSettings
  const names = namesOfRuns.get(job) ?? new Map<string, number>()
  namesOfRuns.set(job, names)
  const unique = (name: string): string => {
    const count = (names.get(name) ?? 0) + 1
    names.set(name, count)
    return `${name} ${count}`
  }
  // Generations may run side by side, so each counts its own calls.
  const generation = unique('ai')
  const nameOf = (name: string): string => unique(`${generation} ${name}`)
  const withSteps = ({ tools, prepareStep, maxRetries }: CallSettings): CallSettings => ({
    ...(tools && { tools: toolSteps(job, nameOf, tools) }),
    prepareStep: async (step) => {
      const prepared = await prepareStep?.(step)
      const model = resolved(prepared?.model ?? step.model)
      const middleware = modelSteps(job, nameOf, maxRetries)
      return { ...prepared, model: wrapLanguageModel({ model, middleware }) }
    },
  })
  const prepared = async (call: CallSettings): Promise<CallSettings> => {
    const given = (await prepareCall?.(call)) ?? call
    return { ...given, ...withSteps(given) }
  }
  return {
    ...settings,
    ...(prepareCall ? { prepareCall: prepared } : withSteps(settings as CallSettings)),
    abortSignal: signalOf(job, abortSignal),
  }
}

function resolved(model: LanguageModel): Exclude<LanguageModel, string> {
  if (typeof model !== 'string') return model
  return (globalThis.AI_SDK_DEFAULT_PROVIDER ?? gateway).languageModel(model)
}

/** Nothing runs when a job goes to sleep. An abort would only make the SDK end its call, and the handler return. */
function signalOf({ signal }: RunningJob, given: AbortSignal | undefined): AbortSignal {
  const stop = new AbortController()
  const abort = (): void => {
    if (signal.aborted && signal.reason?.code !== 'JOB_ASLEEP') stop.abort(signal.reason)
  }
  signal.addEventListener('abort', abort)
  abort()
  return given === undefined ? stop.signal : AbortSignal.any([stop.signal, given])
}
