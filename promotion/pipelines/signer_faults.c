#include "promotion/pipelines/signer_faults.h"

#include "base/error.h"
#include "base/json.h"
#include "promotion/evidence/identity_fault.h"
#include "promotion/gates/gate_signers.h"
#include "promotion/policy/gate_documents.h"

#include <ctype.h>

/* --- new documents ---------------------------------------------------------------------------- */

/* True if the identity is in force as it is, or is only being revoked. */
static bool has_identity(const json_t *in_force, const char *id, const json_t *identity)
{
    json_t *stored = json_deep_copy(json_object_get(json_object_get(in_force, "identities"), id));
    bool is_same;

    if (stored != NULL && json_is_true(json_object_get(identity, "revoked"))) {
        json_object_set_new(stored, "revoked", json_true());
    }
    is_same = json_equal(stored, identity);
    json_decref(stored);
    return is_same;
}

static enum error check_identities(const json_t *pipeline, const json_t *in_force,
                                   struct reason *why)
{
    const json_t *identity;
    const char *id;

    json_object_foreach(json_object_get(pipeline, "identities"), id, identity)
    {
        struct identity_fault fault = identity_fault_find(pipeline, identity);

        if (fault.cause != NULL && !has_identity(in_force, id, identity)) {
            return fail(why, ERROR_INVALID, "identity %s: %s; %s", id, fault.cause, fault.remedy);
        }
    }
    return OK;
}

static bool has_gate(const json_t *in_force, const struct gate_place *place)
{
    GATE_DOCUMENT_FOR_EACH (stored, in_force) {
        if (json_equal(stored.stage, place->stage) && json_equal(stored.gate, place->gate)) {
            return true;
        }
    }
    return false;
}

static bool gains_signer(const json_t *pipeline, const json_t *in_force, const json_t *gate)
{
    json_t *before = gate_signers_list(in_force, gate), *after = gate_signers_list(pipeline, gate);
    size_t n = json_object_size(before);
    bool gains;

    json_object_update(before, after);
    gains = json_object_size(before) > n;
    json_decref(before);
    json_decref(after);
    return gains;
}

static json_t *sentence_of(const struct gate_place *place, const struct gate_fault *fault)
{
    return json_sprintf("stage %s, gate %s: %s%s; %s", json_string_value(place->stage),
                        json_member_string(place->gate, "id"),
                        fault->kind == GATE_FAULT_UNNAMED ? "" : "no evidence can satisfy it: ",
                        fault->cause.text, fault->remedy.text);
}

static enum error refuse_gate(const struct gate_place *place, const struct gate_fault *fault,
                              struct reason *why)
{
    json_t *sentence = sentence_of(place, fault);
    enum error error = fail(why, ERROR_INVALID, "%s", json_string_value(sentence));

    json_decref(sentence);
    return error;
}

enum error signer_faults_check(const json_t *pipeline, const json_t *in_force, struct reason *why)
{
    GATE_DOCUMENT_FOR_EACH (place, pipeline) {
        struct gate_fault fault = gate_signers_fault(pipeline, place.gate, 0);

        /* Taking trust away may be urgent, so a stored gate may lose all of its signers. */
        if (fault.kind != GATE_FAULT_NONE &&
            (!has_gate(in_force, &place) ||
             (fault.kind == GATE_FAULT_UNNAMED && gains_signer(pipeline, in_force, place.gate)))) {
            return refuse_gate(&place, &fault, why);
        }
    }
    return check_identities(pipeline, in_force, why);
}

enum error signer_faults_check_file(const json_t *pipeline, struct reason *why)
{
    GATE_DOCUMENT_FOR_EACH (place, pipeline) {
        struct gate_fault fault = gate_signers_fault(pipeline, place.gate, 0);

        if (fault.kind != GATE_FAULT_NONE && fault.kind != GATE_FAULT_LAPSED) {
            return refuse_gate(&place, &fault, why);
        }
    }
    return check_identities(pipeline, NULL, why);
}

void signer_faults_warn(const json_t *pipeline, uint64_t now_ms, json_t *warnings)
{
    GATE_DOCUMENT_FOR_EACH (place, pipeline) {
        struct gate_fault fault = gate_signers_fault(pipeline, place.gate, now_ms);

        if (fault.kind == GATE_FAULT_LAPSED) {
            json_array_append_new(warnings, sentence_of(&place, &fault));
        }
    }
}

/* --- stored documents ------------------------------------------------------------------------- */

/* Takes what. */
static void add(json_t *list, const char *name, json_t *what, const char *effect, const char *cause,
                const char *remedy)
{
    json_array_append_new(
        list, json_pack("{s:s, s:o, s:s, s:s, s:o}", "pipeline", name, "what", what, "effect",
                        effect, "because", cause, "remedy",
                        json_sprintf("%c%s", toupper((unsigned char)remedy[0]), remedy + 1)));
}

void signer_faults_list(const char *name, const json_t *pipeline, uint64_t now_ms, json_t *list)
{
    static const char too_wide[] = "may accept the wrong signer";
    const json_t *identity;
    const char *id;

    json_object_foreach(json_object_get(pipeline, "identities"), id, identity)
    {
        struct identity_fault fault = identity_fault_find(pipeline, identity);

        if (fault.cause != NULL) {
            add(list, name, json_sprintf("the identity %s", id),
                fault.is_too_wide ? too_wide : "misses the certificates that it is meant for",
                fault.cause, fault.remedy);
        }
    }
    GATE_DOCUMENT_FOR_EACH (place, pipeline) {
        struct gate_fault fault = gate_signers_fault(pipeline, place.gate, now_ms);

        if (fault.kind != GATE_FAULT_NONE) {
            add(list, name,
                json_sprintf("the gate %s of stage %s", json_member_string(place.gate, "id"),
                             json_string_value(place.stage)),
                fault.kind == GATE_FAULT_UNNAMED ? too_wide : "can accept no evidence",
                fault.cause.text, fault.remedy.text);
        }
    }
}
