#include "base/bcrypt.h"

#include "base/bytes.h"
#include "base/memory.h"
#include "base/password.h"

#include <crypt.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

constexpr int PASSWORD_MAX = 72;

bool bcrypt_is_one(struct bytes text)
{
    static const char kinds[] = "aby";
    const uint8_t *at = text.data;
    unsigned cost;

    if (text.size != BCRYPT_SIZE || at[0] != '$' || at[1] != '2' || at[2] == '\0' ||
        strchr(kinds, at[2]) == NULL || at[3] != '$' || !isdigit(at[4]) || !isdigit(at[5]) ||
        at[6] != '$') {
        return false;
    }
    cost = (at[4] - (unsigned)'0') * 10 + at[5] - (unsigned)'0';
    for (size_t i = 7; i < text.size; i++) {
        if (!isalnum(at[i]) && at[i] != '.' && at[i] != '/') {
            return false;
        }
    }
    return cost >= 4 && cost <= BCRYPT_COST_MAX;
}

bool bcrypt_check(struct bytes password, struct bytes text)
{
    char phrase[PASSWORD_MAX + 1] = "", setting[BCRYPT_SIZE + 1] = "";
    struct crypt_data *data;
    const char *hash;
    bool is_right;

    if (!bcrypt_is_one(text) || password.size > PASSWORD_MAX || bytes_find(password, '\0') >= 0) {
        return false;
    }
    memcpy(phrase, password.data, password.size);
    memcpy(setting, text.data, text.size);
    data = memory_zero(sizeof *data);
    hash = crypt_r(phrase, setting, data);
    is_right = hash != NULL && password_equal(bytes_of_string(hash), text);
    memory_wipe(phrase, sizeof phrase);
    memory_wipe(data, sizeof *data);
    free(data);
    return is_right;
}
