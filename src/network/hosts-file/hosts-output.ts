import {
  type CatalogOutput,
  createOmittedNamesWarning,
  runOutputLoop,
} from '../../cluster/outputs/output.ts'
import { writeInPlace } from '../../cluster/outputs/write-in-place.ts'
import { createFileChangeGuard } from '../../lib/file-change-guard.ts'
import { type EndpointView, isSameView } from '../endpoints/endpoint-view.ts'
import {
  type HostsEntry,
  type OmittedHostName,
  type RenderedHosts,
  renderHosts,
} from './render-hosts.ts'

type HostsOutputOptions = {
  /** The aliases in the children's `links`, which resolve to this node. */
  aliases?: readonly string[]
  /** The user's `extra_hosts`. */
  extra?: readonly HostsEntry[]
  /** The node itself. Any other entry of that name takes precedence. */
  localNode?: HostsEntry
  /** Called after the first attempt to write the file, successful or not. */
  onFirstWrite?: () => void
  path?: string
  /** How often to check the file for changes by other programs. */
  checkMs?: number
}

/** Writes roles as host names to the node's hosts file, which its children share. */
export const hostsOutput: CatalogOutput<HostsOutputOptions, EndpointView> = {
  name: 'hosts',
  run: async ({ path = '/etc/hosts', checkMs = 1_000, ...context }) => {
    const { aliases = [], extra = [], localNode, onFirstWrite = () => {} } = context
    const { catalog, log } = context
    let wasEmpty = false
    let written: (RenderedHosts & { view: EndpointView }) | undefined

    const warn = createOmittedNamesWarning('hosts', log)
    const guard = createFileChangeGuard([path])

    /** Resolves to true if the file was already up to date. */
    const sync = async (): Promise<boolean> => {
      const view = catalog.snapshot()
      let isCurrent = false
      let omitted: OmittedHostName[] | undefined
      await writeInPlace(path, (text) => {
        isCurrent = text === written?.text && isSameView(view, written.view)
        if (isCurrent) return text
        // An empty file may be between another program's truncate and write, so wait one check.
        const isEmpty = text.trim() === ''
        const mustWait = isEmpty && !wasEmpty
        wasEmpty = isEmpty
        if (mustWait) return text
        const rendered = renderHosts(
          text,
          {
            ...view,
            aliases,
            extra,
            ...(localNode && { localNode }),
          },
          written,
        )
        omitted = rendered.omitted
        written = { ...rendered, view }
        return rendered.text
      })
      if (omitted) warn(omitted)
      return isCurrent
    }

    let afterUpdate = onFirstWrite
    const update = (): Promise<void> => {
      const isNew = !written || !isSameView(catalog.snapshot(), written.view)
      return guard.runIfChanged(sync, { isNew }).finally(() => {
        afterUpdate()
        afterUpdate = () => {}
      })
    }
    await runOutputLoop(context, { name: 'hosts', checkMs, update, watch: guard.watch })
  },
}
