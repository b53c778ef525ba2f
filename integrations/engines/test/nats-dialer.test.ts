// Which name the certificate of each server in a cluster of NATS has to have.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { certifiedNameOf } from '../src/nats/dialer.ts'

test('a further server has to prove its own IP address, not that of the first', () => {
  assert.equal(
    certifiedNameOf('10.0.0.2:4222', { hosts: ['10.0.0.1:4222'], ca: 'PEM' }),
    '10.0.0.2',
  )
  assert.equal(
    certifiedNameOf('[::2]:4222', { hosts: ['nats.example:4222', '[::2]:4222'], ca: 'PEM' }),
    '::2',
  )
})

test('servers behind one name have to prove that name', () => {
  assert.equal(
    certifiedNameOf('10.0.0.2:4222', { hosts: ['nats.example:4222'], ca: 'PEM' }),
    'nats.example',
  )
})

test('with public authorities, an advertised host must have the name that was given', () => {
  for (const host of ['other.example:4222', '10.0.0.2:4222'])
    assert.equal(
      certifiedNameOf(host, { hosts: ['nats.example:4222'], ca: undefined }),
      'nats.example',
    )
})
