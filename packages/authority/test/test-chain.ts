// A chain of anvil on loopback, with the contract of grants.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { eventually, runTool, skipWithoutTool } from '@myelin/testkit'

export const contracts = join(import.meta.dirname, '..', 'contracts')
export const bytecode = readFileSync(join(contracts, 'Grants.bin'), 'utf8')
export const skipWithoutChain = skipWithoutTool('anvil') || skipWithoutTool('cast')

/** The first account owns the contract. */
export async function testChain(...options: readonly string[]) {
  await using opened = new AsyncDisposableStack()
  const words = '--host 127.0.0.1 --port 0 --slots-in-an-epoch 1'.split(' ')
  const anvil = spawn('anvil', [...words, ...options], { timeout: 300_000 })
  const exit = once(anvil, 'exit')
  opened.defer(async () => void (anvil.kill('SIGKILL') && (await exit)))
  let printed = ''
  anvil.stdout.on('data', (chunk) => {
    printed += chunk
  })
  const url = `http://${await eventually(() => /Listening on (\S+)\n/.exec(printed)?.[1])}`
  const cast = async (command: string, ...rest: string[]) =>
    (await runTool('cast', [command, '--rpc-url', url, ...rest])).stdout.trim()
  const accounts: readonly string[] = printed.match(/0x[0-9a-fA-F]{40}\b/g) ?? []
  // With a limit of gas, a transaction that fails is mined too.
  const sender = '--json --gas-limit 2000000 --unlocked --from'.split(' ')
  const send = async (from: string, ...rest: string[]) =>
    JSON.parse(await cast('send', ...sender, from, ...rest))
  const address: string = (await send(accounts[0] ?? '', '--create', `0x${bytecode}`))
    .contractAddress
  const running = opened.move()
  return {
    ...{ url, address, accounts, cast },
    /** Whether the contract has accepted the call. */
    send: async (from: string, ...call: string[]) =>
      (await send(from, address, ...call)).status === '0x1',
    finalize: () => cast('rpc', 'anvil_mine', '3'),
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  }
}
