import { fileReferences } from '../container/injected-files.ts'
import { tmpfsMount, volumesFrom } from '../container/raw-child.ts'
import { templates } from '../container/templates.ts'
import { volume } from '../container/volumes.ts'
import { boolean } from '../yaml/scalars.ts'
import { listOf, located } from '../yaml/value-parser.ts'
import { convertTmpfs } from './conversions.ts'
import { type KeyTable, partial, rejected } from './key.ts'
import { stringMap } from './value-parsers.ts'

/** The keys that make up a container's file system. */
export const STORAGE_KEYS = {
  volumes: {
    parser: (compose) => compose.mounts,
    parts: {
      type: rejected(
        'use `bind`, `volume`, `tmpfs` or, with Docker 28 or later, `image`',
        (mounts) => mounts.find(({ type }) => type === 'npipe' || type === 'cluster')?.type,
      ),
    },
    child: {
      parser: listOf(located(volume)),
      description:
        'Mounts: `name:/path`, `/host/path:/path` or `/path` (anonymous), with `:ro` for read-only and `:z` or `:Z` for SELinux; or maps with `type` (which may be `tmpfs`), `source`, `target` and `read_only`. The Docker socket is mounted only if it is listed here, and causes a warning.',
    },
  },
  volumes_from: {
    parser: (compose) => compose.volumeSources,
    support: partial('mounts the volumes of the first replica'),
    child: {
      parser: listOf(located(volumesFrom), { allowSingle: true }),
      description:
        'Mounts all volumes of these siblings, or of `container:NAME`, another container on the same engine. A name that matches no child is treated as a container, with a warning.',
    },
  },
  tmpfs: {
    parser: (compose) => compose.tmpfs,
    convert: convertTmpfs,
    child: {
      parser: listOf(tmpfsMount, { allowSingle: true }),
      description: 'In-memory file systems to mount: `/run` or `/run:size=64m`.',
    },
  },
  read_only: {
    parser: boolean,
    convert: (ReadonlyRootfs) => ({ host: { ReadonlyRootfs } }),
    child: { description: "Mounts the child's root file system read-only." },
  },
  storage_opt: {
    parser: stringMap,
    convert: (StorageOpt) => ({ host: { StorageOpt } }),
    child: { description: 'Options of the storage driver, such as `size: 1G`.' },
  },
  configs: {
    parser: (compose) => compose.configs,
    support: partial(
      'each container gets a copy, which `restart` renews; `external` ones are rejected',
    ),
    child: {
      parser: fileReferences,
      description:
        'Names of files from the top-level `configs:`. Each appears at `/NAME` in the child; use `{source, target, uid, gid, mode}` to change that.',
    },
  },
  secrets: {
    parser: (compose) => compose.secrets,
    support: partial(
      'each container gets a copy, which `restart` renews; `external` ones are rejected',
    ),
    child: {
      parser: fileReferences,
      description:
        'Like `configs`, for the top-level `secrets:`. Each appears at `/run/secrets/NAME`.',
    },
  },
  templates: {
    child: {
      parser: templates,
      description:
        "Files in the child that are rendered from the cluster's members, and again whenever the members change: `[{source: nginx.conf.liquid, target: /etc/nginx/nginx.conf, signal: HUP}]`. See docs/nodes/templates.md.",
    },
  },
} satisfies Partial<KeyTable>
