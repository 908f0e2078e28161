// What visitors get when no replica answers. A page is a file of the bundle, in hexadecimal, so that
// nothing in it can start another file.
import { stableHash } from '../../lib/hash.ts'

export const DEFAULT_OUTAGE_PAGE = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Temporarily unavailable</title>
<main style="font: 1.1rem/1.5 system-ui, sans-serif; max-width: 30rem; margin: 20vh auto 0; padding: 1rem">
<h1>Temporarily unavailable</h1>
<p>This site cannot answer right now. Please try again in a few minutes.</p>
</main>
</html>
`

const fileName = (page: string): string => `${stableHash(page)}.html`

export const renderPageFiles = (pages: readonly string[]): Record<string, string[]> =>
  Object.fromEntries(pages.map((page) => [fileName(page), [Buffer.from(page).toString('hex')]]))

/** These replace only the proxy's own answers, and never an app's. */
export const outagePageRules = (page: string): string[] =>
  [502, 503, 504].map(
    (status) =>
      `http-error status ${status} content-type "text/html; charset=utf-8" file ${fileName(page)} hdr cache-control no-store`,
  )

const socketOf = (page: string): string => `abns@outage-${stableHash(page)}`

/**
 * After a timeout of a connection, HAProxy sends its error only to the first request of a visitor's connection,
 * and never over HTTP/2. So a page is also a server, which gets a request's last attempt.
 */
export const renderOutageFrontend = (page: string): string =>
  [
    `frontend outage-${stableHash(page)} from common`,
    `bind ${socketOf(page)}`,
    ...outagePageRules(page),
  ].join('\n  ')

export const outageServer = (page = DEFAULT_OUTAGE_PAGE): string =>
  `server outage ${socketOf(page)}`

export const UNLESS_OUTAGE = 'unless { srv_name -m str outage }'
