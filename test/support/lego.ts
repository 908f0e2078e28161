import { join } from 'node:path'
import type { Pebble } from './pebble.ts'
import { buildTools } from './tools-image.ts'

export const LEGO_STAND_IN = 'serfnode-test-lego'

/** `lego-tools/set-record` accepts no other. */
export const DNS_TOKEN = "it's the $token"

export const buildLego = (): Promise<void> =>
  buildTools(LEGO_STAND_IN, join(import.meta.dirname, 'lego-tools'))

/** An `acme_dns` that sets its records in Pebble's DNS server. */
export const pebbleDns = ({ resolver, dnsApi }: Pebble, more: Record<string, string> = {}) => ({
  provider: 'exec',
  image: LEGO_STAND_IN,
  environment: {
    EXEC_PATH: '/set-record',
    EXEC_POLLING_INTERVAL: '1',
    TEST_RESOLVER: resolver,
    TEST_DNS_API: dnsApi,
    TEST_TOKEN: DNS_TOKEN,
    ...more,
  },
})
