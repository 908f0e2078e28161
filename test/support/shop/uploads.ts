// A customer who uploads pictures, each with a content of its own.
import type { Laptop } from '../lab/laptop.ts'
import { isConfirmed, type Order, startCustomer } from './orders.ts'
import { DOMAIN } from './rented-servers.ts'

const INTERVAL_MS = 3_000

const pathOf = ({ answer = '' }: Order): string | undefined => /\/uploads\/[\w.]+/.exec(answer)?.[0]

export const startUploading = async (laptop: Laptop) => {
  const readFinished = await startCustomer(laptop, 'picture', INTERVAL_MS)
  return {
    /** Downloads every picture that the shop has confirmed. `lost` are those that it does not serve whole. */
    check: async (): Promise<{ confirmed: Order[]; lost: Order[] }> => {
      const confirmed = (await readFinished()).filter((each) => isConfirmed(each) && pathOf(each))
      const urls = confirmed.map((each) => `url = https://${DOMAIN}${pathOf(each)}\n`)
      await laptop.host.write('/srv/picture-urls', urls.join(''))
      const flags = "-w ' %{url_effective}\\n' -K /srv/picture-urls"
      const served = (await laptop.shell(`curl -fs --connect-timeout 5 ${flags} || true`)).split(
        '\n',
      )
      const isServed = (each: Order) =>
        served.includes(`item=${each.item} https://${DOMAIN}${pathOf(each)}`)
      return { confirmed, lost: confirmed.filter((each) => !isServed(each)) }
    },
  }
}

export type Uploader = Awaited<ReturnType<typeof startUploading>>
