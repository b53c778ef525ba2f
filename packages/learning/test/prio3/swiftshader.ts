// WebGPU without a GPU: Debian's Chromium brings a Vulkan driver in software, and the loader for it.

import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { promisify } from 'node:util'
import { patientMs } from '@myelin/testkit'

const folder = '/usr/lib/chromium'
const driver = `${folder}/vk_swiftshader_icd.json`

export const skipWithoutSwiftShader = existsSync(driver) ? false : 'chromium is not installed'
export const withSwiftShader = { ...process.env, LD_LIBRARY_PATH: folder, VK_DRIVER_FILES: driver }

/** Runs a program, which has to end by itself, and returns the JSON that it prints. */
export async function printedBy<Printed>(
  words: readonly string[],
  env: NodeJS.ProcessEnv = withSwiftShader,
): Promise<Printed> {
  const all = ['--conditions=@myelin/source', ...words]
  const { stdout } = await promisify(execFile)(process.execPath, all, {
    env,
    timeout: patientMs(120_000),
  })
  return JSON.parse(stdout)
}
