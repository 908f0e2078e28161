import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { createSelfSignedPem } from '../../../src/lib/x509.ts'
import { type SettingsView, selectStatuses } from '../../../src/operations/hosts/host-settings.ts'
import {
  checkNamesInSettings,
  loadIngressChanges,
} from '../../../src/operations/hosts/ingress-settings.ts'
import { hostView } from '../../cli/stocked-host.ts'
import { capabilitiesOf, type HostVersion } from '../../support/host-versions.ts'

test('acme_ca sends the certificates of its file, and never a key', async (t) => {
  const dir = await mkdtemp(join(tmpdir(), 'acme-ca-'))
  t.after(() => rm(dir, { recursive: true }))
  const load = async (content: string) => {
    await writeFile(join(dir, 'ca.pem'), content)
    return (await loadIngressChanges({ acme_ca: 'ca.pem' }, dir))['acme_ca'] ?? ''
  }
  await assert.rejects(loadIngressChanges({ acme_ca: 'ca.pem' }, dir), /acme_ca: read /)
  const pem = createSelfSignedPem(generateKeyPairSync('ed25519').privateKey, 'ca', Buffer.of(1))
  assert.match(await load(pem), /^-+BEGIN CERTIFICATE-+[^-]+-+END CERTIFICATE-+$/)
  await assert.rejects(load('hello'), /has no certificate/)
  await assert.rejects(load(pem.repeat(100)), /exceed 16 KiB/)
  await assert.rejects(loadIngressChanges({ acme_ca: pem }, dir), /not the content of a file$/)
})

test('host set answers for the settings that it was given, and only for those in use', () => {
  const applied = { name: 'h1', state: 'applied' as const, problems: [] }
  const pending = { ...applied, state: 'pending' as const }
  const withoutRoute: SettingsView = { settings: {}, hosts: [applied] }
  assert.deepEqual(selectStatuses(withoutRoute, ['ingress_ports']), [])
  const floating_hosts = [{ ...applied, problems: ['no LAN'] }]
  const view = {
    ...withoutRoute,
    ingress: { hosts: [pending], floating_hosts, floating_holders: [] },
  }
  assert.deepEqual(selectStatuses(view, ['acme_email']), [])
  assert.deepEqual(selectStatuses(view, ['log_level']), [applied])
  assert.deepEqual(selectStatuses(view, ['log_level', 'ingress_ports']), [pending])
  assert.deepEqual(selectStatuses(view, ['floating_address']), [
    { ...pending, problems: ['no LAN'] },
  ])
})

const checkNames = (changes: object, version: HostVersion = 'current') =>
  checkNamesInSettings({ ...changes }, {
    hosts: [hostView('h2', { capabilities: capabilitiesOf(version) })],
    replicas: [{ project: 'shop', service: 'tunnel' }],
    ingress: { urls: [{ name: '*.a.test', certificate: {} }, { name: 'plain.test' }] },
  } as never)

test('host set warns of a service or a name that does not exist', () => {
  assert.deepEqual(
    checkNames({ trusted_proxies: 'shop/tunnel,10.0.0.5', default_certificate: 'www.a.test' }),
    [],
  )
  assert.match(checkNames({ trusted_proxies: 'shop/tunel' }).join(), /no service shop\/tunel runs/)
  assert.match(checkNames({ default_certificate: 'plain.test' }).join(), /no route with HTTPS/)
})
