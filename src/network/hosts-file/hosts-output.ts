import {
  type CatalogOutput,
  createOmittedNamesWarning,
  runOutputLoop,
} from '../../cluster/outputs/output.ts'
import { writeInPlace } from '../../cluster/outputs/write-in-place.ts'
import { createFileChangeGuard } from '../../lib/files.ts'
import { type EndpointView, isSameView } from '../endpoints/endpoint-view.ts'
import { type HostsEntry, type OmittedHostName, renderHosts } from './render-hosts.ts'

export type HostsOutputOptions = {
  /** Aliases of the own children's `links`, for the own node. */
  aliases?: readonly string[]
  /** Names that the user gave an address. */
  extra?: readonly HostsEntry[]
  /** The node itself; anything else of its name wins. */
  own?: HostsEntry
  /** The file was written for the first time, or cannot be. */
  onFirst?: () => void
  path?: string
  /** How often the file is looked at for what others did to it. */
  checkMs?: number
}

/** Roles as host names: the hosts file of the node, which its children share. */
export const hostsOutput: CatalogOutput<HostsOutputOptions, EndpointView> = {
  name: 'hosts',
  run: async ({ path = '/etc/hosts', checkMs = 1_000, ...context }) => {
    const { aliases = [], extra = [], own, onFirst = () => {} } = context
    const { catalog, log } = context
    let wasEmpty = false
    let right: { text: string; shown: EndpointView } | undefined

    const warn = createOmittedNamesWarning('hosts', log)
    const untouched = createFileChangeGuard([path])

    const show = (): Promise<void> => {
      const isNew = !right || !isSameView(catalog.snapshot(), right.shown)
      return untouched.unless(look, { isNew })
    }

    /** Whether the file was right. */
    const look = async (): Promise<boolean> => {
      const shown = catalog.snapshot()
      let isRight = false
      let leftOut: OmittedHostName[] | undefined
      await writeInPlace(path, (text) => {
        isRight = text === right?.text && isSameView(shown, right.shown)
        if (isRight) return text
        // Somebody may be between his truncate and his write: what we put in now would meet it.
        const empty = text.trim() === ''
        const wait = empty && !wasEmpty
        wasEmpty = empty
        if (wait) return text
        const rendered = renderHosts(text, {
          ...shown,
          aliases,
          extra,
          ...(own && { own }),
        })
        leftOut = rendered.leftOut
        right = { text: rendered.text, shown }
        return rendered.text
      })
      if (leftOut) warn(leftOut)
      return isRight
    }

    let onShown = onFirst
    const showAndTell = () =>
      show().finally(() => {
        onShown()
        onShown = () => {}
      })
    await runOutputLoop(context, { name: 'hosts', checkMs, update: showAndTell })
  },
}
