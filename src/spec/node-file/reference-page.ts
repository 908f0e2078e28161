import { childKeys } from '../container/child-keys.ts'
import type { Setting } from '../settings/setting.ts'
import { settingList } from '../settings/settings.ts'
import { formatDefault } from '../settings/settings-help.ts'
import type { FieldSpec } from '../yaml/value-parser.ts'
import { handlerKeys } from './handlers.ts'

/** docs/reference/serfnode-yml.md, made of the tables; `npm test` fails when the file differs. */
export const settingsPage = (): string =>
  [
    INTRODUCTION,
    '## The node',
    NODE,
    table(
      ['variable', '`serfnode:` key', 'default', 'meaning'],
      settingList.map((setting) => [
        setting.variables.map(code).join(', ') || '-',
        setting.key === false ? '-' : code(setting.name),
        defaultOf(setting),
        setting.meaning,
      ]),
    ),
    OTHERS,
    '## The children',
    CHILDREN,
    table(
      ['key', 'meaning'],
      Object.entries<FieldSpec<never>>(childKeys as never).map(([name, { meaning, required }]) => [
        code(name),
        `${meaning}${required ? ' Required.' : ''}`,
      ]),
    ),
    '## The handlers',
    HANDLERS,
    table(
      ['key', 'meaning'],
      Object.entries<FieldSpec<never>>(handlerKeys as never).map(
        ([name, { meaning, required }]) => [
          code(name),
          `${meaning}${required ? ' Required.' : ''}`,
        ],
      ),
    ),
    END,
  ].join('\n\n')

const table = (head: string[], rows: string[][]): string =>
  [head, head.map(() => '---'), ...rows]
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`)
    .join('\n')

const code = (text: string): string => `\`${text}\``

const defaultOf = (setting: Setting<unknown>): string =>
  setting.otherwise === undefined ? code(formatDefault(setting)) : formatDefault(setting)

const INTRODUCTION = `# Settings

<!-- Made by scripts/generate-docs.ts from src/spec/node-file: change it there. -->

Set up a node with variables (\`docker run -e ROLE=web ...\`) or in \`/serfnode.yml\` in its image. A variable
wins over the file. An empty variable counts as not given, and quotes around a value are left out, because
\`docker run --env-file\` keeps them. Everything is checked before anything starts, and up to ten mistakes are
shown at once with file, line and column:

\`\`\`
serfnode.yml:4:5: children.web: unknown key "imge"; did you mean "image"?
\`\`\`

\`serfnode validate\` checks a project without starting it. Editors that support JSON Schema use
\`serfnode.schema.json\` to check and complete serfnode.yml.`

const NODE = `Write the keys under \`serfnode:\` in serfnode.yml.`

const OTHERS = `Other variables that begin with \`SERFNODE_\` are refused, so that a typing mistake is noticed. The token has no
key, because anybody who has the image can read serfnode.yml.`

const CHILDREN = `Write the children as a map, as in Compose:

\`\`\`yaml
children:
  app:
    image: my-app
    links: [db]
  db:
    image: mariadb
    volumes: ['data:/var/lib/mysql']
\`\`\`

They start in the order of the file, except that a child named in \`depends_on\`, \`links\` or \`volumes_from\` of another
one starts first; here that is \`db\`. To set the order yourself, write a list with one child in each item:

\`\`\`yaml
children:
  - db:
      image: mariadb
  - app:
      image: my-app
      links: [db]
\`\`\`

Children of a node share one network. They reach each other on \`localhost\`, and two cannot listen on the same
port. They cannot use the ports of Serf and of the peer channel either.

The file is plain YAML: anchors, aliases and \`<<\` work, and keys that begin with \`x-\` are ignored. Text
stays as written: \`1.10\` does not become \`1.1\`. \`\${NAME}\` and \`$$\` stay as written too, with a warning,
because Compose would replace them; in a command for \`sh -c\` the shell replaces \`\${NAME}\`. Other texts that YAML
reads differently than they look, such as \`COLOUR: #fff\`, give a warning too. Keys of Compose that do not apply,
such as \`build\` or \`networks\`, are refused with a message that says what to use instead.

An \`env_file\` is read as Compose reads it, but nothing in it is replaced:

\`\`\`sh
# of the shop
MODE=production # a comment
export TITLE='Ann\\'s shop'
DB_PASSWORD
GREETING="Hello,
we are open."
\`\`\`

\`DB_PASSWORD\` alone takes the node's own value. A value of several lines needs quotes. Between double quotes
\`\\n\`, \`\\t\` and \`\\"\` are escapes. Messages about an env_file give the line number, but never quote the file.`

const HANDLERS = `Files in the folder \`handlers/\` are found by their names ([handlers.md](handlers.md)). For other names, or to set
limits, write a map from events to files:

\`\`\`
handlers:
  user:deploy: ./deploy.sh
  query:load: { file: ./load.py, timeout: 5s, concurrency: 4 }
\`\`\`

An event is \`user:NAME\`, \`query:NAME\`, \`user\` or \`query\` (all of them), \`member-join\`, \`member-leave\`,
\`member-failed\`, \`member-update\`, \`member-reap\` (short: \`join\`, \`leave\`, \`fail\`, \`update\`, \`reap\`),
\`supervisor\`, \`start\`, \`stop\`, \`split\`, \`healed\` or \`*\`. If several events name the same file, they share one
handler.`

const END = `## Limits

serfnode.yml and every env_file may have 1 MiB of UTF-8. A node may have 500 children. The YAML may have 50 levels
and, with its aliases resolved, 100,000 values.
`
