// Loads modules that need the A2A SDK, which is not installed with Myelin.

import { CliError } from '@myelin/command'

/** Throws `CLI_INPUT` with the command that installs the SDK if it is missing. */
export async function withSdk<Module>(load: () => Promise<Module>): Promise<Module> {
  try {
    return await load()
  } catch (cause) {
    const { code, message = '' } = cause as NodeJS.ErrnoException
    if (code !== 'ERR_MODULE_NOT_FOUND' || !message.includes('@a2a-js')) throw cause
    const mend = 'this command needs the package @a2a-js/sdk; run: myelin install a2a'
    throw new CliError('CLI_INPUT', mend, { cause })
  }
}
