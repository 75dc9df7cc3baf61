#include "promotion/gates/migrations/rollback_gates.h"

#include "promotion/gates/gate_kind.h"
#include "promotion/policy/pipeline.h"

bool gate_judged_rollbacks(const struct gate *gate)
{
    static const struct gate_kind *const skipped[] = {
        &gate_kind_age,  &gate_kind_base_image, &gate_kind_checklist,
        &gate_kind_soak, &gate_kind_version,    &gate_kind_vulnerabilities};

    for (size_t i = 0; i < sizeof skipped / sizeof skipped[0]; i++) {
        if (gate->kind == skipped[i]) {
            return false;
        }
    }
    return true;
}
