// Loads modules that need the A2A SDK, which is not installed with Myelin.

import { importOptional } from '@myelin/base/optional'
import { CliError } from '@myelin/command'

/** Throws `CLI_INPUT` with the command that installs the SDK if it is missing. */
export async function withSdk<Module>(load: () => Promise<Module>): Promise<Module> {
  return await importOptional(
    'a2a',
    load,
    (message, { cause }) => new CliError('CLI_INPUT', message, { cause }),
  )
}
