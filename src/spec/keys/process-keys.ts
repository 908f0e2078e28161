import { commandParser } from '../container/command.ts'
import { envFile } from '../container/env-file-key.ts'
import { checkLabelName, keyValues } from '../container/key-values.ts'
import { environmentPairs } from '../container/raw-child.ts'
import { absolutePath, boolean, matching } from '../yaml/scalars.ts'
import { listOf, located } from '../yaml/value-parser.ts'
import { toEnv } from './conversions.ts'
import { type KeyTable, NOT_FOR_CHILDREN, partial } from './key.ts'
import { logging, stringMap, text } from './value-parsers.ts'

/** The keys that describe the main process, its input and output, and the container's metadata. */
export const PROCESS_KEYS = {
  command: {
    parser: (compose) => compose.command,
    keepsEmpty: true,
    convert: (words) => (words ? { config: { Cmd: [...words] } } : {}),
    child: {
      parser: commandParser,
      description:
        "Overrides the image's command. A string is split at spaces, except inside quotes; a backslash at the end of a line continues it. No shell is involved.",
    },
  },
  entrypoint: {
    parser: (compose) => compose.command,
    keepsEmpty: true,
    convert: (words) => (words ? { config: { Entrypoint: [...words] } } : {}),
    child: {
      parser: commandParser,
      description: "Overrides the image's entrypoint; `[]` clears it. Same syntax as `command`.",
    },
  },
  environment: {
    parser: (compose) => compose.variables,
    convert: (variables) => ({ config: { Env: toEnv(variables) } }),
    child: {
      parser: environmentPairs,
      description:
        "Environment variables, as a map or a list of `NAME=value`. `NAME` alone passes on the node's value. They override `env_file`, and `serfnode.environment` overrides them.",
    },
  },
  env_file: {
    parser: (compose) => compose.envFiles,
    child: {
      parser: listOf(located(envFile), { allowSingle: true }),
      description:
        'Files with `NAME=value` lines, relative to serfnode.yml. Later files override earlier ones. `{path: local.env, required: false}` marks a file as optional.',
    },
  },
  working_dir: {
    parser: (compose) => compose.asWritten(absolutePath),
    convert: (WorkingDir) => ({ config: { WorkingDir } }),
    child: { parser: absolutePath, description: 'The working directory of the command.' },
  },
  user: {
    parser: text,
    convert: (User) => ({ config: { User } }),
    child: {
      parser: matching(
        'a user such as 1000, www-data or 1000:1000',
        /^[\w.-]{1,64}(:[\w.-]{1,64})?$/,
      ),
      description: 'The user, and optionally the group, that runs the command.',
    },
  },
  group_add: {
    parser: (compose) => compose.strings,
    convert: (groups) => ({ host: { GroupAdd: [...groups] } }),
    child: {
      parser: listOf(matching('a group such as audio or 29', /^[\w.-]{1,64}$/), {
        allowSingle: true,
      }),
      description: 'Additional groups for the user that runs the command.',
    },
  },
  init: {
    parser: boolean,
    keepsEmpty: true,
    convert: (Init) => ({ host: { Init } }),
    child: { description: "Runs Docker's init process as PID 1 of the child." },
  },
  stdin_open: {
    parser: boolean,
    convert: (OpenStdin) => ({ config: { OpenStdin } }),
    child: { hint: 'a child has no standard input' },
  },
  tty: {
    parser: boolean,
    convert: (Tty) => ({ config: { Tty } }),
    child: { hint: 'a child has no terminal' },
  },
  attach: {
    parser: boolean,
    keepsEmpty: true,
    child: NOT_FOR_CHILDREN,
  },
  logging: {
    parser: logging,
    keepsEmpty: true,
    convert: ({ driver = '', options = {} }) => ({
      host: { LogConfig: { Type: driver, Config: options } },
    }),
    child: {
      description:
        'The logging driver and its options: `{driver: json-file, options: {max-size: 50m}}`. The default keeps three files of 10 MB.',
    },
  },
  container_name: {
    parser: (compose) => compose.containerName,
    support: partial('only for a service with one replica'),
    child: { hint: 'the container name is derived from the names of the child and the node' },
  },
  labels: {
    parser: (compose) => compose.labels,
    convert: (Labels) => ({ config: { Labels } }),
    child: {
      parser: keyValues('labels as a map, or as a list of name=value', checkLabelName),
      description: 'Container labels. The prefix `io.serfnode.` is reserved.',
    },
  },
  label_file: { parser: (compose) => compose.paths, child: { hint: 'use "labels"' } },
  annotations: {
    parser: stringMap,
    convert: (Annotations) => ({ host: { Annotations } }),
    child: {
      description: 'Annotations for the OCI runtime. Docker applies them since version 24.',
    },
  },
} satisfies Partial<KeyTable>
