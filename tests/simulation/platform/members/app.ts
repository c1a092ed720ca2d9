import { club } from './services.ts';

export default club((card) => ({ ...card, points: card.points + 1 }));
