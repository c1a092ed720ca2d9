// Runs the desk until a reader has the broken beginning of an answer, and is then killed.

import { run } from 'flotilla/run';
import { Desk, deskApp } from './desk.ts';
import { Chat } from './testing-chat.ts';

const [dataDir = '', url = ''] = process.argv.slice(2);
const fleet = await run(deskApp(url), { dataDir, logLevel: 'error', operations: false });
const desk = fleet.client(Desk);
const chat = new Chat();
await desk.ask({ id: 'one', question: 'Refund A', isStreamed: true });
await chat.read(desk, 'one', () => chat.requests.length > 0);
await desk.decide({ id: 'one', request: chat.requests[0]?.request ?? '', approved: true });
await chat.read(desk, 'one', () => chat.text.endsWith('Half'));
process.send?.(chat);
