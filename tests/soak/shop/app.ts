import { type App, app, type Service } from 'flotilla';
import { configuredShop, defaultOptions } from '../../../examples/shop/app/src/app.ts';
import { callDelay } from '../../../packages/cli/src/up/call-delay.ts';
import { NetworkCut } from '../../../packages/cli/src/up/network-cut.ts';

const { SOAK_MAIL_URL: mailUrl = '', FLOTILLA_RELEASE: release } = process.env;

/** The release `next` checks out by events instead of a saga, and adds a column. */
const isNext = release === 'next';
const column = { name: '9000-notes', sql: 'alter table checkouts add column note text' };
const changed = (service: Service): Service =>
	service.contract.name === 'orders'
		? { ...service, migrations: [...(service.migrations ?? []), column] }
		: service;

const checkout = isNext ? 'events' : 'saga';
const { name, services } = configuredShop({ ...defaultOptions, mailUrl, checkout });

/** The whole shop, with the features by which `flotilla up` cuts and delays a process. */
const shop: App = app(name, isNext ? services.map(changed) : services, {
	features: [new NetworkCut().feature, callDelay],
});
export default shop;
