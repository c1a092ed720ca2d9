import type { App } from 'flotilla';
import { configuredShop, defaultOptions } from './app.ts';

/** The shop with its mailer, for simulations: a test double replaces the mail server. */
const shopWithMail: App = configuredShop({ ...defaultOptions, mailUrl: 'https://mail.example' });
export default shopWithMail;
