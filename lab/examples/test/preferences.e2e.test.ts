import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { Preferences } from '../../../examples/preferences/preferences.ts'

const start = (name: string) => createAgent({ name, listen: ['/ip4/127.0.0.1/tcp/0'] })

test('what three devices have seen apart adds up, and a shop learns only what it may', async () => {
  await using laptop = await start('laptop')
  await using phone = await start('phone')
  await using watch = await start('watch')
  await using shop = await start('shop')
  for (const other of [phone, watch, shop]) await other.join(await laptop.invite())
  const atLaptop = new Preferences(await laptop.vault.open('me'))
  for (const { id } of [phone, watch]) await atLaptop.addDevice(id)
  const atPhone = new Preferences(await phone.vault.join('me'))
  const atWatch = new Preferences(await watch.vault.join('me'))

  for (const { id } of [phone, watch]) await laptop.disconnect(id)
  for (const device of [atLaptop, atLaptop, atLaptop]) await device.observe('drink', 'coffee')
  for (const device of [atPhone, atPhone, atWatch, atWatch]) await device.observe('drink', 'tea')
  for (const device of [phone, watch]) await device.connect(laptop.id)
  await eventually(() => atLaptop.favourite('drink') === 'tea')

  await atLaptop.state('drink', 'water')
  await atLaptop.state('health', 'no sugar')
  await eventually(() => atWatch.favourite('drink') === 'water')
  await atLaptop.letAsk(shop.id, 'orders')
  const ask = async (key: string, purpose: string) =>
    (await shop.vault.ask(laptop.id, { vault: 'me', key, purpose }))?.value
  assert.equal(await ask('said/drink', 'orders'), 'water')
  assert.equal(await ask('said/drink', 'advertising'), undefined)
  assert.equal(await ask('said/health', 'orders'), undefined)
})
