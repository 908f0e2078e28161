// Reads what `x-serfnode` refers to and what travels with a project: its handlers and templates.

import { readFile } from 'node:fs/promises'
import { extname, posix, relative } from 'node:path'
import { sumBy } from 'es-toolkit'
import type { Hint } from '../../lib/command-error.ts'
import { CommandError } from '../../lib/command-error.ts'
import { describeError } from '../../lib/errors.ts'
import { compileTemplate } from '../../lib/template.ts'
import type { KeyPath } from '../../spec/compose/compose-value.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import type { ComposeHandler, ComposeTemplate } from '../../spec/compose/model-parts.ts'
import { locateFinding } from '../../spec/compose/parse/context.ts'
import { findAutoscaleObstacle } from '../../spec/compose/policies.ts'
import { listReplicatedVolumes } from '../../spec/compose/replicated-volumes.ts'
import { toMilliseconds } from '../../spec/compose/units.ts'
import { isCopyUseless } from '../../spec/container/file-targets.ts'
import { parseEventKey } from '../../spec/event-names.ts'
import { routedAttachments } from '../../spec/service/networking.ts'
import { type ProjectHandler, ProjectHandlerSchema } from '../../spec/service/project-handlers.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import type { TemplateSettings } from '../../spec/types.ts'
import { formatProblem } from '../../spec/yaml/config-error.ts'
import { describeReadError, readTextFile, tryReadText } from '../../spec/yaml/read-file.ts'
import { bundleModules } from '../build/bundle-modules.ts'

/** Every host keeps the handlers of all projects in memory. */
const MAX_HANDLER_BYTES = 2 * 1024 * 1024
const MAX_TEMPLATE_LENGTH = 500_000

/** Makes the error for a value of the Compose file. */
type Refusal = (message: string, hint?: Hint) => CommandError

const refusalAt =
  ({ source }: LoadedProject, path: KeyPath): Refusal =>
  (message, hint) =>
    new CommandError('usage', formatProblem(locateFinding({ path, message }, source.locate)), {
      ...(hint && { hint }),
    })

const readText = async (path: string, refuse: Refusal): Promise<string> => {
  const { text, problem } = await tryReadText(path, readTextFile)
  if (problem !== undefined) throw refuse(`read ${path}: ${problem}`)
  return text.replace(/^\ufeff/, '')
}

export const readTemplates = (
  project: LoadedProject,
  service: string,
): Promise<TemplateSettings[]> => {
  const templates = project.services[service]?.['x-serfnode']?.templates ?? []
  const path = ['services', service, 'x-serfnode', 'templates']
  return Promise.all(
    templates.map((template, index) =>
      readTemplate(template, refusalAt(project, [...path, `${index}`])),
    ),
  )
}

const readTemplate = async (
  template: ComposeTemplate,
  refuse: Refusal,
): Promise<TemplateSettings> => {
  const { source = '', content, target, every = '1s', mode = '0644', ...rest } = template
  const text = content ?? (await readText(source, refuse))
  const name = source || `the content for ${target}`
  if (text.length > MAX_TEMPLATE_LENGTH)
    throw refuse(`${name}: longer than ${MAX_TEMPLATE_LENGTH} characters`)
  await compileTemplate(text).catch((error: unknown) => {
    throw refuse(`${name}: ${describeError(error)}`)
  })
  const path = posix.normalize(target)
  return {
    uid: 0,
    gid: 0,
    ...rest,
    text,
    path,
    every: toMilliseconds(every),
    mode: Number.parseInt(mode, 8),
  }
}

/** Refuses what `x-serfnode` asks for and the service cannot have. */
export const checkExtensions = (project: LoadedProject, name: string, spec: ServiceSpec): void => {
  const at = (key: string): Refusal => refusalAt(project, ['services', name, 'x-serfnode', key])
  if (spec.uses_api && routedAttachments(spec.networking).length === 0) {
    throw at('api')('the service is on no network that spans the hosts', [
      {
        text: 'add it to one, such as default, or publish the API',
        command: 'serfnode host set api_publish=7381',
      },
    ])
  }
  const obstacle = spec.autoscale && findAutoscaleObstacle(spec, listReplicatedVolumes(project))
  if (obstacle) throw at('autoscale')(`${name} cannot be autoscaled, because ${obstacle}`)
  const hidden = spec.templates?.find(({ path }) => isCopyUseless(spec.host, path))
  if (hidden)
    throw at('templates')(
      `${hidden.path} is read-only or on a tmpfs`,
      'choose a target in a volume',
    )
}

const HANDLERS_PATH = ['x-serfnode', 'handlers']

/** One handler for each file, with all the events that name it. */
export const readHandlers = async (project: LoadedProject): Promise<ProjectHandler[]> => {
  const dir = project.source.directory
  const byFile = new Map<string, ComposeHandler & { key: string; events: string[] }>()
  for (const [key, handler] of Object.entries(project['x-serfnode']?.handlers ?? {})) {
    const known = byFile.get(handler.file)
    const events = [...(known?.events ?? []), parseEventKey(key) ?? key]
    byFile.set(handler.file, { key, ...known, ...handler, events })
  }
  const handlers = await Promise.all(
    [...byFile.values()].map(async ({ key, file, timeout, run_on = 'all', ...options }) => {
      const name = relative(dir, file)
      const refuse = refusalAt(project, [...HANDLERS_PATH, key])
      const { code, ...kind } = await readCode(file, dir, refuse)
      const limits = timeout === undefined ? {} : { timeout: toMilliseconds(timeout) }
      return { name, ...options, ...kind, ...limits, run_on, content: code.toString('base64') }
    }),
  )
  const bytes = sumBy(handlers, ({ content }) => Buffer.byteLength(content, 'base64'))
  if (bytes <= MAX_HANDLER_BYTES) return handlers
  throw refusalAt(project, HANDLERS_PATH)(
    'the handlers exceed 2 MiB together',
    'run a large program as a service with x-serfnode.api, and read the events from /v1/stream',
  )
}

type HandlerCode = Pick<ProjectHandler, 'module'> & { code: Buffer }

/** The content decides, because the executable bit does not survive every checkout. */
const readCode = async (file: string, dir: string, refuse: Refusal): Promise<HandlerCode> => {
  const name = relative(dir, file)
  const bytes = await readFile(file).catch((error: unknown) => {
    throw refuse(`read ${file}: ${describeReadError(error)}`)
  })
  if (bytes.subarray(0, 4).indexOf('\x7fELF') === 0) return { code: bytes }
  const text = await readText(file, refuse)
  // The kernel would look for the interpreter `sh\r`.
  if (text.startsWith('#!')) return { code: Buffer.from(text.replaceAll('\r\n', '\n')) }
  const extensions = ProjectHandlerSchema.entries.module.wrapped.options
  const module = extensions.find((extension) => extname(file) === `.${extension}`)
  if (!module) {
    throw refuse(
      `${name} is neither a program nor a module`,
      'begin a script with a line such as #!/bin/sh',
    )
  }
  const [bundle] = Object.values((await bundleModules(dir, [name])) ?? {})
  if (bundle !== undefined) return { module: 'mjs', code: Buffer.from(bundle) }
  if (!IMPORTS_OTHER_FILES.test(text)) return { module, code: Buffer.from(text) }
  throw refuse(
    `${name} imports files that must be bundled with it`,
    'install the bundler in the project: npm install -D esbuild',
  )
}

const IMPORTS_OTHER_FILES = /^import\s(?!type\s)[^'"]*['"](?!node:)/m
