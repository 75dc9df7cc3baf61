/* The list of views. */

import {account} from './account.js';
import {ask} from './ask.js';
import {audit} from './audit.js';
import {board} from './board.js';
import {cluster} from './cluster.js';
import {commandLine} from './command_line.js';
import {deleted} from './deleted.js';
import {image} from './image.js';
import {people} from './people.js';
import {person} from './person.js';
import {pipeline} from './pipeline.js';
import {pipelineEditor} from './pipeline_editor.js';
import {promotion} from './promotion.js';
import {promotionAgain} from './promotion_again.js';
import {images} from './repositories.js';
import {repository} from './repository.js';
import {rollback} from './rollback.js';
import {scans} from './scans.js';
import {search} from './search.js';
import {setting} from './setting.js';
import {settings} from './settings.js';
import {stage} from './stage.js';
import {askAll, stageDiff} from './stage_diff.js';
import {tagHistory} from './tag_history.js';
import {usage} from './usage.js';

/**
 * @typedef {Object} View
 * @property {(place: import('./addresses.js').Place) => Promise<any>} load asks the API, and returns what draw needs
 * @property {(data: any, place: import('./addresses.js').Place) => any[]} draw returns elements, an h1 among them
 * @property {string} [menu] the view whose item in the menu is marked
 * @property {string[]} follows kinds of changes (GET /events) after which it loads again
 * @property {(place: import('./addresses.js').Place) => {repository: string}} [about] the one repository whose tags
 *     count
 * @property {(data: any) => any[]} [drawOutdated] replaces draw while the registry does not respond
 * @property {(data: any) => string | false} [whyOutdated] a sentence, if data has loaded that may not be current
 * @property {number} [every] ms after which it loads again anyway
 */

/** @type {Object<string, View>} */
export const VIEWS = {
    board,
    pipeline,
    edit: pipelineEditor,
    promotion,
    ask,
    again: promotionAgain,
    rollback,
    stage,
    diff: stageDiff,
    release: askAll,
    images,
    repository,
    history: tagHistory,
    image,
    deleted,
    search,
    usage,
    cluster,
    settings,
    setting,
    scans,
    people,
    person,
    account,
    audit,
    cli: commandLine,
};
