// Draws the blocking window of two-phase commit into the SVG file that its argument names.
import { writeFileSync } from 'node:fs';
import { type SequenceStep, toSvg } from '@flotilla/simulator';
import { blockingWindow } from './scenario.ts';

const [path = ''] = process.argv.slice(2);
const { report, crashedMs, restartedMs, bobRespondedMs, adaRespondedMs } = await blockingWindow();

const machines = ['client-1', 'exchange-1', 'euros-1', 'db-euros', 'dollars-1', 'db-dollars'];
const [id = ''] = report.messages.flatMap(({ text }) => /^prepare (\S+)/.exec(text)?.[1] ?? []);
/** The votes before the crash, then only the questions for the outcome: the repeated command is another story. */
const isShown = (text: string, atMs: number): boolean =>
	atMs < crashedMs
		? /^(?:prepare|call|reply #2)\b/.test(text)
		: text.startsWith('reply #1 abort') || (!text.startsWith('prepare') && text.includes(id));
const steps: SequenceStep[] = report.messages
	.filter(({ from, to }) => machines.includes(from) && machines.includes(to))
	.filter(({ text, sentAtMs }) => isShown(text, sentAtMs) && sentAtMs < adaRespondedMs)
	.map(({ from, to, text, sentAtMs: atMs }) => ({
		kind: 'message',
		atMs,
		from,
		to,
		isResponse: text.startsWith('reply'),
		text: text
			.replaceAll(/ #\d+|"?transaction"?:|[{}"]/g, '')
			.replaceAll(/exchange\/[0-9a-f-]+/g, 'exchange/1'),
	}));
const note = (atMs: number, text: string, tone: 'remark' | 'fault', over: readonly string[] = []) =>
	steps.push({ kind: 'note', atMs, over, text, tone });
note(crashedMs, 'exchange-1 ends: both have voted, and nobody knows the outcome', 'fault', [
	'exchange-1',
]);
note(
	bobRespondedMs,
	"another customer of the same service gets a response; ada's accounts are locked",
	'remark',
);
for (const { atMs, machine, message } of report.logs) {
	if (message.includes('is in doubt')) note(atMs, `warns: ${message}`, 'remark', [machine]);
}
note(restartedMs, 'exchange-1 starts again', 'remark', ['exchange-1']);
note(adaRespondedMs, "ada's accounts are free; the repeated command can run", 'remark');
steps.sort((left, right) => left.atMs - right.atMs);

const title = 'Two-phase commit: the coordinator ends after the last vote';
writeFileSync(path, toSvg({ title, machines, steps }));
