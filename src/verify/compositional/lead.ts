/**
 * Whether a member loses nothing by sending at once.
 *
 * Some of its sendings *lead* when, whatever it may go on to receive and send, it could have sent one of them first and then done
 * the same, without that sending where it would have come; and where it may rest in the end, it could rest in the same
 * state, with nothing sent in advance. Others lose nothing by a message that comes sooner, since it may wait, unless it
 * overtakes another one of its stream. So a run has another that begins with one of these sendings, has all its messages and
 * outputs no later, and ends alike.
 */
import { isWithin } from '../model/sorted-lists.ts';
import type { Post, SendingId } from './post.ts';
import { anything, type Prospect, type Prospects } from './prospects.ts';
import { Rows } from './rows.ts';
import { noStates, type StateSet, type StateSets } from './state-sets.ts';

/** The member as it may be, and as it may be after the same had it sent something first. */
interface Race {
  readonly actual: StateSet;
  /** By what was sent first, while the actual one hasn't sent it. */
  readonly ahead: readonly (readonly [SendingId, StateSet])[];
  /** Where it has. */
  readonly level: StateSet;
  /** Messages that may still come. */
  readonly coming: readonly number[];
}

/** Events after which a race counts as lost: a member may send without end. */
const eventsMax = 100;

export class Lead {
  readonly #sets: StateSets;
  readonly #post: Post;
  readonly #prospects: Prospects;
  readonly #questions = new Answers();
  readonly #races = new Answers();

  constructor(sets: StateSets, post: Post, prospects: Prospects) {
    this.#sets = sets;
    this.#post = post;
    this.#prospects = prospects;
  }

  /** Of the first `count` sendings of the set. False is always safe. */
  holds(set: StateSet, count: number, prospect: Prospect): boolean {
    if (prospect === anything) return false;
    return this.#questions.of([set, count, prospect], () => {
      const ahead = [...this.#sets.sendings(set)].slice(0, count);
      const lists = this.#prospects.lists(prospect);
      return lists.every((coming) =>
        this.#keepsUp({ actual: set, ahead, level: noStates, coming }, 0),
      );
    });
  }

  #keepsUp(race: Race, events: number): boolean {
    const sets = this.#sets;
    const { actual, ahead, level, coming } = race;
    if (actual === level) return true;
    if ((level === noStates && ahead.length === 0) || events > eventsMax) return false;
    return this.#races.of([actual, level, ahead.length, ...ahead.flat(), ...coming], () => {
      if (sets.includes(level, actual)) return true;
      if (!isWithin(sets.resting(actual), sets.resting(level))) return false;
      const sendings = [...sets.sendings(actual).keys()];
      return (
        sendings.every((sending) => this.#keepsUp(this.#sent(race, sending), events + 1)) &&
        coming.every((message) => this.#keepsUp(this.#received(race, message), events + 1))
      );
    });
  }

  #sent({ actual, ahead, level, coming }: Race, sending: SendingId): Race {
    const after = (set: StateSet): StateSet => this.#sets.sendings(set).get(sending) ?? noStates;
    const [, caughtUp = noStates] = ahead.find(([first]) => first === sending) ?? [];
    return {
      actual: after(actual),
      ahead: ahead
        .filter(([first, set]) => after(set) !== noStates && !this.#post.areOrdered(first, sending))
        .map(([first, set]) => [first, after(set)]),
      level: this.#sets.union(after(level), caughtUp),
      coming,
    };
  }

  #received({ actual, ahead, level, coming }: Race, message: number): Race {
    const parcel = this.#post.parcelOf([message]);
    const after = (set: StateSet): StateSet => this.#sets.received(set, parcel);
    return {
      actual: after(actual),
      ahead: ahead.map(([first, set]) => [first, after(set)]),
      level: after(level),
      coming: coming.toSpliced(coming.indexOf(message), 1),
    };
  }
}

/** Each question is decided once; one that comes up again while it is being decided is denied. */
class Answers {
  readonly #questions = new Rows();
  readonly #answers: boolean[] = [];

  of(question: readonly number[], decide: () => boolean): boolean {
    const id = this.#questions.idOf(question);
    if (id === this.#answers.length) {
      this.#answers.push(false);
      this.#answers[id] = decide();
    }
    return this.#answers[id] === true;
  }
}
