// Reads the routes of a Compose file with their secrets and pages, before anything is started or built.

import { CommandError } from '../../lib/command-error.ts'
import { decodeFile } from '../../lib/strings.ts'
import type { KeyPath } from '../../spec/compose/compose-value.ts'
import { type LoadedProject, variablesFor } from '../../spec/compose/load/open-project.ts'
import { isListNode } from '../../spec/compose/load/source-node.ts'
import type { Finding } from '../../spec/compose/parse/context.ts'
import type { ComposeRoute } from '../../spec/compose/policy-model.ts'
import { createRouteCheck, type RouteDraft } from '../../spec/ingress/check-routes.ts'
import type { RouteProblem } from '../../spec/ingress/ingress-request.ts'
import { parseOwnCertificate } from '../../spec/ingress/own-certificate.ts'
import { parseRouteUrl, type RouteLocation } from '../../spec/ingress/route-url.ts'
import { parseRouteUsers } from '../../spec/ingress/route-users.ts'
import { MAX_PAGE_BYTES } from '../../spec/ingress/route-values.ts'
import { readBytesFile, tryReadBytes } from '../../spec/yaml/read-file.ts'
import { readSecretText } from '../project/service-files.ts'
import { throwIfAny } from '../up/guards/verdict.ts'

/** By service. `port` is absent if the file does not give it. */
export type DeclaredRoutes = ReadonlyMap<
  string,
  readonly (RouteDraft & Pick<ComposeRoute, 'port'>)[]
>

type RoutePlace = Omit<RouteProblem, 'message'>

/** Throws ConfigError. */
export const readDeclaredRoutes = async (
  project: LoadedProject,
  selected: readonly string[],
  nowMs = Date.now(),
): Promise<DeclaredRoutes> => {
  const problems: RouteProblem[] = []
  const readUsers = createSecretReader(project, parseRouteUsers, problems)
  const readCertificate = createSecretReader(project, parseOwnCertificate, problems)
  const check = createRouteCheck(nowMs)
  const declared = new Map<string, RouteDraft[]>(selected.map((service) => [service, []]))
  for (const [service, routes] of declared) {
    const written = project.services[service]?.['x-serfnode']?.ingress ?? []
    for (const [index, entry] of written.entries()) {
      const { url, basic_auth, certificate, outage_page, ...rest } = entry
      const at = { service, index }
      const users = await readUsers(basic_auth, { ...at, key: 'basic_auth' })
      const pair = await readCertificate(certificate, { ...at, key: 'certificate' })
      const page = outage_page ? await readOutagePage(outage_page) : {}
      if (page.problem) problems.push({ ...at, key: 'outage_page', message: page.problem })
      const location = parseRouteUrl(url) as RouteLocation
      const route = {
        ...location,
        ...rest,
        ...(users && { users }),
        ...(pair && { certificate: pair }),
        ...(page.text && { outage_page: page.text }),
      }
      problems.push(...check(route).map((fault) => ({ ...at, ...fault })))
      routes.push(route)
    }
  }
  throwIfAny(project, locateRouteProblems(project, problems))
  return declared
}

/** Reads each secret once, and adds what is wrong with it to `problems`. */
const createSecretReader = <Parsed extends object>(
  project: LoadedProject,
  parse: (text: string) => Parsed | { problem: string },
  problems: RouteProblem[],
) => {
  const known = new Map<string, Parsed | undefined>()
  const read = async (name: string, at: RoutePlace): Promise<Parsed | undefined> => {
    try {
      const parsed = parse(
        await readSecretText(project, name, (label) => variablesFor(project, label)),
      )
      if (!('problem' in parsed)) return parsed
      problems.push({ ...at, message: `secrets.${name}: ${parsed.problem}` })
    } catch (error) {
      if (!(error instanceof CommandError)) throw error
      problems.push({ ...at, message: error.message })
    }
    return undefined
  }
  return async (name: string | undefined, at: RoutePlace): Promise<Parsed | undefined> => {
    if (name === undefined) return undefined
    if (!known.has(name)) known.set(name, await read(name, at))
    return known.get(name)
  }
}

export const locateRouteProblems = (
  project: LoadedProject,
  problems: readonly RouteProblem[],
): Finding[] =>
  problems.map(({ message, steps, ...place }) => ({
    path: toKeyPath(project, place),
    message,
    steps,
  }))

/** The short forms have no index, or no key. */
const toKeyPath = ({ source }: LoadedProject, { service, index, key }: RoutePlace): KeyPath => {
  const root = ['services', service, 'x-serfnode', 'ingress']
  const node = source.nodeAt(root)
  const path = node && isListNode(node) ? [...root, `${index}`] : root
  return source.nodeAt([...path, key]) ? [...path, key] : path
}

/** The proxy declares the page as UTF-8, which overrides a `meta` element with another encoding. */
const readOutagePage = async (path: string): Promise<{ text?: string; problem?: string }> => {
  const { bytes, problem } = await tryReadBytes(path, readBytesFile)
  if (!bytes) return { problem: `read ${path}: ${problem}` }
  const text = decodeFile(bytes)
  const size = Buffer.byteLength(text)
  if (/[\0\ufffd]/.test(text)) return { problem: `${path} is not UTF-8 text; save it as UTF-8` }
  if (text.trim() === '') return { problem: `${path} is empty` }
  if (size <= MAX_PAGE_BYTES) return { text }
  return {
    problem: `${path} has ${size} bytes, and may have ${MAX_PAGE_BYTES}; load large pictures from another site`,
  }
}
