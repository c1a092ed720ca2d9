// The contracts of the shop's services. They are data without code of the services, so any app
// may import them.
export { Mailer } from './mailer.ts';
export { euros, Money } from './money.ts';
export {
	NewOrder,
	Order,
	OrderLine,
	OrderStatus,
	Orders,
	orderNumber,
	RejectionReason,
	SoldProduct,
	Timeline,
} from './orders.ts';
export { Account, Paid, Payments } from './payments.ts';
export { Price, Product, Products, Sku, Stock } from './products.ts';
export { Recommendations } from './recommendations.ts';
export { Credentials, NewUser, Session, User, Users, VerificationKey } from './users.ts';
export { Visits } from './visits.ts';
export { GiftCards, Wallets } from './wallets.ts';
