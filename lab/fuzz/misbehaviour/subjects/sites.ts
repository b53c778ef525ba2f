// The agent is asked as the coordinator of standing sites. No request may make it a site, or store a program.

import assert from 'node:assert/strict'
import { sites } from '../../../../features/learning/src/feature/sites/index.ts'
import { siteType } from '../../../../features/learning/src/feature/sites/names.ts'
import { encodeJson } from '../../../../features/learning/src/feature/sites/protocol.ts'
import type { OpenSubject } from '../subject.ts'

export const openSites: OpenSubject = async (scene) => {
  const run = 'ab'.repeat(16)
  scene.wiretap.add(siteType, encodeJson({ action: 'program', run }))
  scene.wiretap.add(siteType, encodeJson({ action: 'poll', reports: [{ run, state: 'ready' }] }))
  return {
    generators: [],
    check: async () => {
      const { store } = (await scene.agent.features.open(sites)).site
      assert.deepEqual([await store.site(), await store.programs()], [undefined, []])
    },
  }
}
