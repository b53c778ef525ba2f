// Documents in the vaults of real agents, opened by the agent's own program and by attached ones.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { attachAgent, createAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'
import { openDocument } from '@myelin/vault/documents'
import { storedText, textOf, write } from './editors.ts'

const large = 'x'.repeat(1_200_000)

for (const kind of ['own', 'attached'] as const)
  test(`an ${kind} program edits a document beside another one, and after a restart`, async () => {
    using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-documents-'))
    const [home, logger] = [join(folder.path, 'alice'), silentLogger]
    await using opened = new AsyncDisposableStack()
    const start = async () => {
      const agent = opened.use(await createAgent({ name: 'alice', home, control: true, logger }))
      const attached = opened.use(await attachAgent({ home, logger }))
      const [program, other] = kind === 'own' ? [agent, attached] : [attached, agent]
      const vault = await program.vault.open('project')
      return { agent, vault, otherVault: await other.vault.open('project') }
    }
    const { agent, vault, otherVault } = await start()
    const plan = await openDocument(vault, 'plan')
    const other = await openDocument(otherVault, 'plan')
    await Promise.all([write(plan, 'a'), write(other, 'b')])
    await eventually(() => textOf(plan).length === 2 && textOf(plan) === textOf(other))
    await write(plan, large)
    await other.refresh()
    assert.equal(textOf(other).length, large.length + 2)
    await Promise.all([plan.snapshot(), other.snapshot()])
    plan.doc.getText('text').delete(0, large.length + 1)
    await plan.snapshot()
    assert.equal((await vault.keys('plan/')).length, 1)
    await other.close()
    await agent.close()

    const restarted = (await start()).vault
    assert.equal(await storedText(restarted), 'x')
    const reopened = await openDocument(restarted, 'plan')
    if (kind === 'own') {
      await assert.rejects(write(plan, 'lost'), { code: 'VAULT_STORE' })
      await assert.rejects(plan.close(), { code: 'VAULT_STORE' })
    } else {
      // An attached program reconnects.
      await write(reopened, 'y')
      await eventually(() => textOf(plan) === 'xy')
      await write(plan, 'z')
      await plan.close()
      assert.equal(await storedText(restarted), 'xyz')
    }
    await reopened.delete()
    assert.deepEqual(await restarted.keys(''), [])
  })
