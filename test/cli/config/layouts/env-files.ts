import { type Layouts, web } from './layout.ts'

const ENVIRONMENT = 'services.web.environment'

export const ENV_FILES: Layouts = {
  'format: raw keeps quotes, dollars and comments': {
    files: {
      'compose.yaml': web('env_file: [{path: a.env, format: raw}]'),
      'a.env': '# note\r\n  PW=ab$cd #e\r\nQUOTED="a" \nTAKEN\nUNSET\n',
    },
    env: { TAKEN: 'shell' },
    has: { [ENVIRONMENT]: { PW: 'ab$$cd #e', QUOTED: '"a" ', TAKEN: 'shell' } },
  },
  'format: raw refuses a name with a space': {
    files: {
      'compose.yaml': web('env_file: [{path: a.env, format: raw}]'),
      'a.env': 'A=1\nexport B=2\n',
    },
    fails: /a.env:2: found no variable name/,
  },
  'an unknown format is refused': {
    files: { 'compose.yaml': web('env_file: [{path: a.env, format: json}]'), 'a.env': '' },
    fails: /compose.yaml:1:\d+: services.web.env_file\[0\].format/,
  },
  'a file that is not required may be missing': {
    files: { 'compose.yaml': web('env_file: [{path: a.env, required: $NEEDED}]') },
    env: { NEEDED: 'false' },
    has: { [ENVIRONMENT]: undefined },
  },
  'a missing file is reported where it is named': {
    files: {
      'compose.yaml': web('env_file: a.env'),
      'compose.override.yaml': web('env_file: gone.env'),
      'a.env': '',
    },
    fails: /compose.override.yaml:1:38: services.web.env_file.1: no such file: \/shop\/gone.env/,
  },
  'a file uses the variables of the project, of environment, and of earlier files': {
    files: {
      'compose.yaml': web('env_file: [a.env, b.env], environment: {OWN: own}'),
      '.env': 'SHARED=project',
      'a.env': 'SHARED=a\nOWN=a\nFIRST=a',
      'b.env': 'ALL=$SHARED-$OWN-$FIRST',
    },
    has: { [ENVIRONMENT]: { SHARED: 'a', OWN: 'own', FIRST: 'a', ALL: 'project-own-a' } },
  },
  'a name without a value is inherited, or else changes nothing': {
    files: {
      'compose.yaml': web('env_file: [a.env, b.env]'),
      'a.env': 'KEPT=a\n',
      'b.env': 'KEPT\nUNSET\nTAKEN\n',
    },
    env: { TAKEN: 'shell' },
    has: { [ENVIRONMENT]: { KEPT: 'a', TAKEN: 'shell' } },
  },
  'an unset name in environment hides the value of a file': {
    files: { 'compose.yaml': web('env_file: a.env, environment: [A]'), 'a.env': 'A=file' },
    has: { [ENVIRONMENT]: { A: null } },
  },
  'a dollar sign is escaped by a backslash, by another, or by single quotes': {
    files: {
      'compose.yaml': web('env_file: a.env'),
      'a.env': ['A="a\\$b"', 'B=a$$b', "C='a$b'", 'D="\\\\$A"'].join('\n'),
    },
    has: { [ENVIRONMENT]: { A: 'a$$b', B: 'a$$b', C: 'a$$b', D: '\\a$$b' } },
  },
  'the heading of an INI file is skipped': {
    files: { 'compose.yaml': web('env_file: a.env'), 'a.env': '[database]\nA=1\n' },
    has: { [ENVIRONMENT]: { A: '1' } },
  },
  'a required variable is enforced in an env file': {
    files: { 'compose.yaml': web('env_file: a.env'), 'a.env': `A=1\nB=\${TOKEN:?ask for one}` },
    fails: /a.env:2: the variable TOKEN must be set: ask for one/,
  },
  'a file that is named twice keeps its first place': {
    files: {
      'compose.yaml': web('env_file: [a.env, b.env]'),
      'compose.override.yaml': web('env_file: a.env'),
      'a.env': 'A=a',
      'b.env': 'A=b',
    },
    has: { [ENVIRONMENT]: { A: 'b' } },
  },
  'label files are merged below labels, and see earlier labels but no variables': {
    files: {
      'compose.yaml': web('label_file: a.labels, labels: {own: own}'),
      'compose.override.yaml': web('label_file: [b.labels]'),
      'a.labels': 'own=a\ntier=a\ncom.example.team=ops',
      'b.labels': `tier=$tier-b\nstage=\${STAGE:-none}`,
    },
    env: { STAGE: 'shell' },
    has: {
      'services.web.labels': { own: 'own', tier: 'a-b', 'com.example.team': 'ops', stage: 'none' },
    },
  },
  'a missing label file is refused': {
    files: { 'compose.yaml': web('label_file: gone.labels') },
    fails: /compose.yaml:1:40: services.web.label_file.0: no such file/,
  },
  'the value of a secret from a variable is not printed': {
    files: {
      'compose.yaml': `${web('secrets: [pw]')}secrets: {pw: {environment: PW}}`,
      '.env': 'PW=hidden',
    },
    has: { 'secrets.pw': { name: 'shop_pw', environment: 'PW' } },
  },
}
