// Loads a package that is not installed with Myelin.

import { BaseError } from './errors.ts'

/** Throws `BASE_PACKAGE` with the command that installs it. `part` is a name that `myelin install` takes. */
export async function importOptional<Module>(
  load: () => Promise<Module>,
  { name, part }: { readonly name: string; readonly part: string },
): Promise<Module> {
  try {
    return await load()
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    if (code !== 'ERR_MODULE_NOT_FOUND' || !message.includes(name)) throw cause
    const mend = `this needs the package ${name}; run: myelin install ${part}`
    throw new BaseError('BASE_PACKAGE', mend, { kind: 'usage', cause })
  }
}
