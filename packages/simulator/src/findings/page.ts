import type { Finding } from './investigate.ts';
import { byRole } from './sequence-of.ts';
import { escapeXml } from './sequence-picture.ts';
import { shortMessageOf } from './text.ts';
import {
	callsOf,
	faultText,
	hasFewFaults,
	type Moment,
	takesText,
	timelineOf,
} from './timeline.ts';

/** The hues of the first traces. They repeat. */
const HUES = [220, 25, 150, 300, 60, 190];

/** Makes a page for a browser with a timeline for each process. It has no script, and loads nothing. */
export function findingPage(name: string, finding: Finding): string {
	const { seed, failure, faults } = finding;
	const timeline = timelineOf(finding);
	const machines = [...new Set(timeline.map(({ machine }) => machine))]
		.filter((one) => one !== '')
		.sort(byRole);
	const struck = (hasFewFaults(finding) ? faults : []).map(
		(fault) => `<li>${stamp(fault.atMs)}: ${escapeXml(faultText(fault))}</li>`,
	);
	return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${escapeXml(failure.name)}</title>
<style>${STYLE}</style>
<header>
<p class="where">${escapeXml(name)} · seed ${seed} · after ${stamp(failure.atMs)}</p>
<h1><span class="kind ${failure.kind === 'warning' ? 'warning' : 'failure'}">${failure.kind}</span> ${escapeXml(failure.name)}</h1>
<pre>${escapeXml(shortMessageOf(finding))}</pre>
${callListOf(finding)}
<p>${escapeXml(takesText(finding))}</p>
<ul>${struck.join('')}</ul>
</header>
<table>
<thead><tr><th scope="col" class="time">virtual time</th>${machines.map((one) => `<th scope="col">${escapeXml(one)}</th>`).join('')}</tr></thead>
<tbody>
${timeline.map((moment) => rowOf(moment, machines)).join('\n')}
</tbody>
</table>
</html>
`;
}

function callListOf(finding: Finding): string {
	const calls = callsOf(finding);
	if (calls === undefined) return '';
	const items = calls.listed.map(
		({ atMs, text }) => `<li>${stamp(atMs)}: <code>${escapeXml(text)}</code></li>`,
	);
	return `<p>${escapeXml(calls.heading)}</p><ul>${items.join('')}</ul>`;
}

function rowOf(moment: Moment, machines: readonly string[]): string {
	const cells =
		moment.machine === ''
			? [`<td class="all" colspan="${Math.max(1, machines.length)}">${cardOf(moment)}</td>`]
			: machines.map((machine) => `<td>${machine === moment.machine ? cardOf(moment) : ''}</td>`);
	return `<tr><th scope="row" class="time">${stamp(moment.atMs)}</th>${cells.join('')}</tr>`;
}

function cardOf({ kind, trace, text, result, source, caller }: Moment): string {
	const hue =
		trace === ''
			? ''
			: ` style="--hue:${HUES[(trace.charCodeAt(0) - 65) % HUES.length]};--tint:70%"`;
	const parts = [
		trace !== '' && `<b>${trace}</b>`,
		escapeXml(text),
		result !== undefined && `<div class="result">→ ${escapeXml(result)}</div>`,
		...[caller, source]
			.filter((line) => line !== undefined)
			.map(
				({ place, code }) =>
					`<details><summary>${escapeXml(place)}</summary>${escapeXml(code)}</details>`,
			),
	];
	return `<div class="card ${kind}"${hue}>${parts.filter((part) => part !== false).join('')}</div>`;
}

function stamp(atMs: number): string {
	return `${atMs.toFixed(1)} ms`;
}

const STYLE = `
:root{color-scheme:light dark;--paper:light-dark(#fff,#14181f);--faint:light-dark(#5b6574,#97a1b0);--line:light-dark(#c3cad6,#3a4352)}
body{margin:24px;font:15px/1.45 ui-sans-serif,system-ui,sans-serif;background:var(--paper);color:light-dark(#1c2330,#e4e8f0)}
h1{font-size:22px;margin:4px 0 12px}.where{margin:0;color:var(--faint)}ul:empty{display:none}
.kind{font-size:14px;vertical-align:3px;padding:2px 8px;border-radius:4px}
.failure{background:light-dark(#fde7e5,#441a17)}.warning,.card.fault,.card.stalled{background:light-dark(#fff1d6,#3a2c0c)}
pre,code,.card{font:12.5px/1.45 ui-monospace,monospace;white-space:pre-wrap;overflow-wrap:anywhere}
pre{padding:12px;border:1px solid var(--line);border-radius:6px}
table{border-collapse:collapse}
thead th{position:sticky;top:0;padding:8px;background:var(--paper);box-shadow:0 1px var(--line)}
td{min-width:260px;width:520px;padding:2px 8px;background:linear-gradient(var(--line),var(--line)) 50%/1px 100% no-repeat}td.all{background:none}
.time{padding-right:8px;white-space:nowrap;text-align:right;vertical-align:top;font:12px/28px ui-sans-serif,system-ui,sans-serif;color:var(--faint)}
.card{--hue:220;--tint:10%;padding:4px 8px;border-radius:4px;border-left:3px solid hsl(var(--hue) var(--tint) 50%);background:light-dark(hsl(var(--hue) var(--tint) 96%),hsl(var(--hue) calc(var(--tint)/2) 16%))}
.card b{margin-right:8px}.start,.end{font-weight:600}.statement,.action,.commit{margin-left:16px}
.result,details{color:var(--faint)}summary{cursor:pointer}`.trim();
