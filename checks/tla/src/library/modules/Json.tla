---- MODULE Json ----
ToJson(value) == _ToJson(value)
ToJsonArray(value) == _ToJson(value)
ToJsonObject(value) == _ToJsonObject(value)
JsonDeserialize(path) == _ReadJson(path)
ndJsonDeserialize(path) == _ReadJsonLines(path)
====
