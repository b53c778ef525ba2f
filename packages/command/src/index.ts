/**
 * Declares commands, reads their arguments and prints their results. The `myelin` command and the
 * commands of features are made of this.
 *
 * ```ts
 * // Fragment: the package `myelin` does not export this entry.
 * import { defineCommand } from '@myelin/command'
 *
 * export const greet = defineCommand({
 *   name: 'greet',
 *   summary: 'Say hello.',
 *   operands: { name: { describes: 'Who is greeted.' } },
 *   examples: ['myelin greet bob'],
 *   run: ({ operands, output }) => {
 *     output.result({ name: operands.name }, () => [`Hello, ${operands.name}!`])
 *     return 0
 *   },
 * })
 * ```
 */

export { agentNaming, agentText } from './agent-names.ts'
export { agentOptions, configurationOptions, homeByDefault } from './agent-options.ts'
export {
  copiedText,
  durationOption,
  numberOperand,
  numberOption,
  readInput,
  textOrInput,
  timeoutMsMax,
  timeoutOf,
  timeoutOption,
} from './arguments.ts'
export {
  type Command,
  type CommandContext,
  commonOptions,
  type DefineCommand,
  defineCommand,
  type OperandSpec,
  type OptionSpec,
  type OptionSpecs,
  type RunContext,
  usageLine,
} from './command.ts'
export type { AgentCalls, AgentChoice, CommandHost, ItemOf, MethodTypes } from './command-host.ts'
export { parseCommandLine } from './command-line.ts'
export { CliError, type UnknownName, usageError } from './errors.ts'
export { parseJsonInput, requireExactNumber } from './exact-json.ts'
export { linkedPath } from './linked-path.ts'
export type { OptionValues } from './option-values.ts'
export {
  cacheFolderOf,
  lastingProgram,
  type OwnProgram,
  ownProgram,
  scriptProgram,
} from './own-program.ts'
export {
  customOption,
  payloadDetails,
  payloadLine,
  readableNames,
  readPayload,
  type ShownPayload,
  showPayload,
  showValue,
} from './payload.ts'
export { readFileStart, readInputFile, readProof } from './proof-file.ts'
export type { ServiceContext, ServiceHost } from './service-host.ts'
export { StopRequest, tellingStop } from './stop-request.ts'
export { printKeys, printStored, rawOption, storedLine } from './stored-value.ts'
export { chartLines } from './terminal/chart.ts'
export { liveBlock } from './terminal/live-block.ts'
export {
  escapeMarkup,
  Output,
  type OutputStream,
  printable,
  printableReason,
} from './terminal/output.ts'
export { alignColumns, cutText, shortenIds, wrapText } from './terminal/table.ts'
export { timeLeft } from './terminal/time-left.ts'
export { typedValue, valueForms } from './typed-value.ts'
