// Shell completion scripts, generated from the command definitions.

import { AppError } from '../platform/errors.js';
import { flagsOf, type Definition } from './commands/definition.js';

/** Throws E_USAGE for an unsupported shell. */
export function renderCompletion(shell: string, definitions: readonly Definition[], program = 'ts'): string {
  if (shell === 'bash') return bashScript(program, definitions);
  if (shell === 'zsh') return zshScript(program, definitions);
  throw new AppError('E_USAGE', `unsupported shell "${shell}"`, {
    hint: 'Use bash or zsh.',
  });
}

function bashScript(program: string, definitions: readonly Definition[]): string {
  return `_${program}() {
  local current="\${COMP_WORDS[COMP_CWORD]}"
  COMPREPLY=($(compgen -W "$(_${program}_words "\${COMP_WORDS[*]:1:COMP_CWORD-1}" "$current")" -- "$current"))
}
${wordsFunctions(program, definitions)}complete -o default -F _${program} ${program}
`;
}

/** When autoloaded from `fpath`, the file is the function body, so its first invocation must also complete. */
function zshScript(program: string, definitions: readonly Definition[]): string {
  return `#compdef ${program}
_${program}() {
  compadd -- \${=$(_${program}_words "\${words[2,CURRENT-1]}" "\${words[CURRENT]}")} || _files
}
${wordsFunctions(program, definitions)}if [ "$funcstack[1]" = _${program} ]; then _${program} "$@"; else compdef _${program} ${program}; fi
`;
}

/** Shell functions that print the candidates, either from a fixed list or by querying a monitor. */
function wordsFunctions(program: string, definitions: readonly Definition[]): string {
  const cases = nextWords(program, definitions).map(
    ([given, command]) => `    "${given}"${given === '' ? '' : '*'}) ${command} ;;\n`,
  );
  return `_${program}_words() {
  case "$1" in
    *--group) _${program}_ask show group group ;;
${cases.join('')}  esac
}
_${program}_options() {
  case "$1" in -*) echo "$2" ;; *) return 1 ;; esac
}
_${program}_ask() {
  ${program} "$1" "$2" --json 2> /dev/null | sed -n "s/^ *\\"$3\\": \\"\\([^\\"]*\\)\\".*/\\1/p" | sort -u
}
`;
}

/** Maps typed prefixes to commands that print candidates. Longest first, because `case` takes the first match. */
function nextWords(
  program: string,
  definitions: readonly Definition[],
): readonly (readonly [given: string, command: string])[] {
  const following = new Map<string, Set<string>>([['', new Set()]]);
  const commands = new Map<string, string>();
  for (const definition of definitions) {
    const { name } = definition;
    const [first = name, second] = name.split(' ');
    following.get('')?.add(first);
    if (second !== undefined) following.set(first, (following.get(first) ?? new Set()).add(second));
    commands.set(name, argumentCommand(program, definition));
  }
  following.get('')?.add('help');
  for (const [word, words] of following) commands.set(word, `echo "${[...words].join(' ')}"`);
  return [...commands].toSorted(([a], [b]) => b.length - a.length);
}

/**
 * Options are offered only after a dash, so that they do not hide the names. If nothing is printed, shells offer files.
 */
function argumentCommand(program: string, definition: Definition): string {
  const flags = flagsOf(definition).join(' ');
  const options = `_${program}_options "$2" "${flags}"`;
  switch (definition.completes) {
    case 'files':
      return options;
    case 'shells':
      return `${options} || echo "bash zsh"`;
    case 'servers':
      return `${options} || _${program}_ask show server server`;
    case 'divergences':
      return `${options} || _${program}_ask lost list id`;
    default:
      return `echo "${flags}"`;
  }
}
