// The settings for HTTP requests, as the HTTP client takes them. Files are read only when a request
// needs them.

import { readFileSync } from 'node:fs'
import { getCACertificates } from 'node:tls'
import { isDeepStrictEqual } from 'node:util'
import { tlsSuites } from '@myelin/transport'
import type { HttpRules } from '@myelin/transport/http'
import type { CoreConfiguration, PartialCoreConfiguration } from './core-settings.ts'
import { followPassword } from './dial-options.ts'

export function httpRules(configuration: CoreConfiguration | PartialCoreConfiguration): HttpRules {
  const own: PartialCoreConfiguration['proxy'] = configuration.proxy
  const { passwordFile, ...proxy } = { ...own }
  let followed: (() => string) | undefined
  const password =
    passwordFile &&
    ((): string => {
      followed ??= followPassword(passwordFile)
      return followed()
    })
  const { versionMin, suites, caFile, systemAuthorities } = configuration.tls ?? {}
  // Rekor, ACME and webhooks have certificates of public authorities.
  const authorities = (): string[] => [
    ...getCACertificates('default'),
    ...(caFile === undefined ? [] : [readFileSync(caFile, 'utf8')]),
    ...(systemAuthorities ? getCACertificates('system') : []),
  ]
  return {
    proxy: { ...proxy, password },
    versionMin,
    // The default suites of sessions would shut out servers that Node.js accepts.
    suites: isDeepStrictEqual(suites, tlsSuites) ? undefined : suites,
    ...((caFile || systemAuthorities) && { authorities }),
  }
}
