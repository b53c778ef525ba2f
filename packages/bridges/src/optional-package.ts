// Loads packages that only some bridges need.

import { bridgeError } from './crossing.ts'

/** Throws `GATEWAY_BRIDGE` with the command that installs the package. */
export async function loadOptional<Module>(
  load: () => Promise<Module>,
  name: string,
): Promise<Module> {
  try {
    return await load()
  } catch (cause) {
    const isMissing = (cause as NodeJS.ErrnoException).code === 'ERR_MODULE_NOT_FOUND'
    if (!isMissing) throw cause
    const part = name === 'mqtt' ? name : 'nats'
    throw bridgeError(`this bridge needs the package ${name}; run: myelin install ${part}`, cause)
  }
}
