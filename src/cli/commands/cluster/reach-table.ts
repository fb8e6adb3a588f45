import { splitAddress } from '../../../platform/endpoint/host-port.js';
import { renderTextTable } from '../../tables/text-table.js';
import type { Style } from '../../terminal/style.js';
import { answeredIn, type AnsweredCheck, type CheckAnswers } from './check-result.js';

/** Who reaches whom: a row for each monitor, a column for each host, and the ports that are not reached; pure. */
export function renderReachTable(answers: CheckAnswers, style?: Style): string {
  const answered = answeredIn(answers);
  const servers = answered.flatMap(({ document }) => document.servers.map(({ server }) => splitAddress(server).host));
  const hosts = [...new Set([...answers.map(({ monitor }) => monitor), ...servers])];
  const rows = answers.map(({ monitor }) => {
    const check = answered.find(({ host }) => host === monitor);
    return [monitor, ...hosts.map((to) => (check === undefined ? '?' : cellOf(check, to)))];
  });
  return renderTextTable(['From \\ To', ...hosts], rows, style);
}

function cellOf({ document }: AnsweredCheck, to: string): string {
  const ways = [
    ...document.links.map(({ monitor, linked_seconds }) => ({ id: monitor, isOpen: linked_seconds !== null })),
    ...document.servers.map(({ server, problem }) => ({ id: server, isOpen: problem === null })),
  ].filter(({ id }) => splitAddress(id).host === to);
  const closed = ways.filter(({ isOpen }) => !isOpen).map(({ id }) => splitAddress(id).port);
  if (ways.length === 0) return '-';
  return closed.length === 0 ? 'ok' : `not ${closed.join(', ')}`;
}
