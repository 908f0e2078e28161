// A handler for `ingress-changed` that keeps the A records of a name at the hosts that serve.
// Replace the URL, the token and the body by those of your DNS provider's call that sets a record set.
import { setTimeout } from 'node:timers/promises'

const RECORDS_URL = 'https://dns.example.com/zones/example.com/shop/A'
const TOKEN = 'replace-me'
const ATTEMPTS = 4

const setRecords = async (addresses) => {
  const response = await fetch(RECORDS_URL, {
    method: 'PUT',
    headers: { authorization: `Bearer ${TOKEN}`, 'content-type': 'application/json' },
    body: JSON.stringify({ ttl: 60, addresses }),
    signal: AbortSignal.timeout(5_000),
  })
  if (!response.ok) throw new Error(`set the records: status ${response.status}`)
}

export default {
  'ingress-changed': async ({ subjects }) => {
    // Resolvers would remember that the name has no address.
    if (subjects.length === 0) return
    const addresses = subjects.map(({ address, labels }) => labels.public_address ?? address)
    if (addresses.includes(undefined))
      throw new Error('a host has no address: serfnode host label NAME public_address=ADDRESS')
    // Serfnode does not run a failed handler again.
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await setRecords(addresses)
      } catch (error) {
        if (attempt === ATTEMPTS) throw error
        await setTimeout(attempt * 1_000)
      }
    }
  },
}
