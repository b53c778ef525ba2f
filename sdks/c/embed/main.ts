// The entry of myelin-agent.js: `myelin/embedded` as a plain script, and what myelin_embed.c runs on it.

import { embed } from '@myelin/browser/embedded'
import { cText, type Native } from './native.ts'
import { NativeHost } from './native-host.ts'

export { embed }

/** For apps with a host of their own. Call it after `embed`. */
export async function loadFeatures(): Promise<object> {
  const { groups } = await import('@myelin/browser/groups')
  const { vaults } = await import('@myelin/browser/vaults')
  return { groups, vaults }
}

/** Starts the agent. Returns a step of its event loop, which returns false when the agent has ended. */
export function runNative(native: Native): () => boolean {
  const host = new NativeHost(native)
  const report = (error: unknown) => {
    const { code = 'engine-failed', message = error } = Object(error)
    native.log(cText(`error ${code} ${message}`))
  }
  let isRunning = true
  const loading = embed(host)
  // The door uses the globals that `embed` defines, and has to tell the program if that fails.
  loading
    .catch(() => {})
    .then(async () => await (await import('./serve.ts')).serve(loading, host, native))
    .catch(report)
    .finally(() => {
      isRunning = false
      host.close()
    })
  return () => {
    if (!isRunning) return false
    const callback = host.next()
    try {
      callback()
    } catch (error) {
      report(error)
    }
    return true
  }
}
