/// A recipe that learns from steps of its own solutions, and lowers a real model's accuracy at the learning rate of plain imitation.
///
/// `run --time` and `compare` give its adapter a lower rate. Scripts/improving/card_rates.py measures the effect.
package protocol RateSensitiveRecipe {}
